/**
 * A front end authenticates, decodes, calls the session and encodes. With its own way to the
 * catalog or the policy, it could forget a check.
 */
const noCatalog = 'A front end does not use the catalog. Use `names` or `logs` of its session.';
const noPolicy = 'A front end neither asks nor skips the policy. Call its session, which checks each call.';

const messages = new Map([
  ['catalog', noCatalog],
  ['ownerOf', noCatalog],
  ['authorizer', noPolicy],
  ['grantsOf', noPolicy],
  ['isSourceDenied', noPolicy],
  ['mayUse', noPolicy],
]);

/**
 * @typedef {{ name?: string, value?: unknown }} Node
 * @typedef {{ report(problem: { node: Node, message: string }): void }} Context
 */

export default {
  meta: { name: 'front-ends' },
  rules: {
    'only-the-session': {
      create(/** @type {Context} */ context) {
        const check = (/** @type {Node} */ node) => {
          const text = String(node.name ?? node.value);
          const message = text.startsWith('@commitlog/catalog') ? noCatalog : messages.get(text);
          if (message !== undefined) context.report({ node, message });
        };
        return { Identifier: check, Literal: check };
      },
    },
  },
};
