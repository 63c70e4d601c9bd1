/**
 * Two rules that oxlint does not have. `new Date()` and `Date()` read the clock, but `new Date(ms)`
 * does not. And oxlint's list of the names that may be imported ignores an import without names.
 */
const message = 'This reads the clock. Use `wallMs` of a Clock of @commitlog/runtime.';
const bareImport = 'This imports a module for its side effects. Take what you need from @commitlog/runtime.';

/**
 * @typedef {{ type: string, name?: string }} Callee
 * @typedef {{ callee: Callee, arguments: object[] }} Call
 * @typedef {{ source: { value: string }, specifiers: object[] }} Import
 * @typedef {{ report(problem: { node: Call | Import, message: string }): void }} Context
 */

const isDate = (/** @type {Callee} */ callee) => callee.type === 'Identifier' && callee.name === 'Date';

export default {
  meta: { name: 'purity' },
  rules: {
    'no-clock-reading': {
      create: (/** @type {Context} */ context) => ({
        NewExpression(/** @type {Call} */ node) {
          if (isDate(node.callee) && node.arguments.length === 0) context.report({ node, message });
        },
        CallExpression(/** @type {Call} */ node) {
          if (isDate(node.callee)) context.report({ node, message });
        },
      }),
    },
    'no-bare-import': {
      create: (/** @type {Context} */ context) => ({
        ImportDeclaration(/** @type {Import} */ node) {
          if (node.specifiers.length === 0 && node.source.value.startsWith('node:'))
            context.report({ node, message: bareImport });
        },
      }),
    },
  },
};
