import type { Page, RangeOptions } from '@commitlog/kv';
import { type Clock, sleep } from '@commitlog/runtime';
import type { SystemStore } from './system-store.js';

/** Reads all keys of a range from the store, page by page. */
export async function* pagesOf(
  range: RangeOptions,
  { store, clock }: { readonly store: Pick<SystemStore, 'range'>; readonly clock: Clock },
): AsyncGenerator<Page, void, undefined> {
  for (let options = range; ;) {
    const page = await store.range(options);
    yield page;
    if (!page.hasMore) return;
    options = { ...range, after: page.entries.at(-1)!.key };
    // Reads of this node's own copy never wait, and would block other work.
    await sleep(0, clock);
  }
}
