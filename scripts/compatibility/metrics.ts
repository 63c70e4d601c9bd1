import ts from 'typescript';
import type { Sources } from './sources.js';

const metricName = /^(commitlog|process|nodejs)_\w+$/;

export function metricBreaks(released: ReadonlySet<string>, current: ReadonlySet<string>): string[] {
  const isKept = (name: string): boolean => {
    const pattern = new RegExp(`^${name.replaceAll('*', '.+')}$`);
    return [...current].some((each) => pattern.test(each));
  };
  return [...released].filter((name) => !isKept(name)).map((name) => `metric ${name}: is gone`);
}

/** The names of metrics that the sources of a tree contain as strings. */
export function metricsOf(sources: Sources, tree: string): Set<string> {
  const names = new Set<string>();
  const visit = (node: ts.Node): void => {
    if (ts.isStringLiteralLike(node) && metricName.test(node.text)) names.add(node.text);
    if (ts.isTemplateExpression(node) && metricName.test(`${node.head.text}_`)) {
      for (const name of valuesOf(node, sources.checker)) names.add(name);
    }
    ts.forEachChild(node, visit);
  };
  for (const file of sources.filesOf(tree)) if (/(commitlog|process|nodejs)_/.test(file.text)) visit(file);
  return names;
}

/** A placeholder stands for each literal of its type. One of another type stays as `*`. */
function valuesOf({ head, templateSpans }: ts.TemplateExpression, checker: ts.TypeChecker): string[] {
  let values = [head.text];
  for (const { expression, literal } of templateSpans) {
    const type = checker.getTypeAtLocation(expression);
    const parts = (type.isUnion() ? type.types : [type]).map((each) => (each.isStringLiteral() ? each.value : '*'));
    values = values.flatMap((value) => parts.map((part) => value + part + literal.text));
  }
  return values;
}
