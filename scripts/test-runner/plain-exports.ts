import type { Plugin } from 'vitest/config';

/**
 * Vite turns each export into a getter on a dictionary, and each use of an import into a call of
 * that getter, which V8 cannot inline. This statement stores the values instead, once the module
 * has run. An export that a cycle of imports has left undefined keeps its getter. V8 treats the
 * properties of a prototype as constants, so the last line makes the exports one.
 */
const storeExports = `
for (const [name, value] of globalThis.Object.entries(__vite_ssr_exports__)) {
  if (value !== undefined) globalThis.Object.defineProperty(__vite_ssr_exports__, name, { value, writable: true });
}
globalThis.Object.create(__vite_ssr_exports__);
`;

/** Makes calls between our modules cheaper in tests. */
export const plainExports: Plugin = {
  name: 'plain-exports',
  enforce: 'post',
  transform: {
    // A variable may change later, so it needs its getter.
    filter: { id: /\.ts$/, code: { exclude: /^export let /m } },
    handler: (code) => ({ code: code + storeExports, map: null }),
  },
};
