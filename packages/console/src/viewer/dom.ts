import { element as plainElement } from '@commitlog/web-page/dom';
import { visible } from './invisible.js';

export { button } from '@commitlog/web-page/dom';

/** Creates an element. Its text is never parsed as HTML, and control characters are escaped. */
export const element: typeof plainElement = (tag, attributes, ...children) =>
  plainElement(tag, attributes, ...children.map(shown));

/**
 * Replaces the content of an element, unless it looks the same. So the visitor keeps the focus and
 * the selection, and screen readers do not read it again.
 */
export function fill(parent: HTMLElement, ...children: readonly (Node | string)[]): void {
  const nodes = children.filter((child) => child !== '').map(shown);
  const before = parent.childNodes;
  const isSame = nodes.length === before.length && nodes.every((node, at) => node.isEqualNode(before[at]!));
  if (!isSame) parent.replaceChildren(...nodes);
}

function shown(child: Node | string): Node {
  return typeof child === 'string' ? document.createTextNode(visible(child)) : child;
}
