/**
 * The rules for what a tree may add to the public surface. They compare it with a release instead
 * of the list, so that an edit of the list cannot lift them.
 */
import { existsSync, readFileSync } from 'node:fs';
import type { Surface } from './surface.js';
import { additions, describeItem } from './surface-list.js';

/** @param released the surface of the newest release */
export function forbiddenAdditions(released: Surface, current: Surface): string[] {
  return additions(released, current).flatMap((item) => {
    if (item.name === undefined) return [];
    const { isClosed, readme } = current.get(item.section)!.get(item.name)!;
    if (isClosed) return [`${describeItem(item)}: is new in a part of the agent, so it must be @internal`];
    const isUndocumented = item.member === undefined && readme !== undefined && !mentions(readme, item.name);
    return isUndocumented ? [`${describeItem(item)}: is a new export, so its package's README must describe it`] : [];
  });
}

/** Whether a README has the name in backticks, also within a longer span such as a call. */
function mentions(readme: string, name: string): boolean {
  const text = existsSync(readme) ? readFileSync(readme, 'utf8') : '';
  // An example is no description.
  const spans = text.replaceAll(/^```.*?^```/gms, '').match(/`[^`]+`/g) ?? [];
  return spans.some((span) => span.split(/[^\w$]+/).includes(name.split('.').at(-1)!));
}
