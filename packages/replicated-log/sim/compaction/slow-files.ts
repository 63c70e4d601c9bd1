import { type Clock, type Files, type OpenFile, sleep } from '@commitlog/runtime';
import type { SeededRandom } from '@commitlog/simulation';

const ofFiles = ['open', 'rename', 'remove', 'syncDirectory'];
const ofOpenFile = ['read', 'sync'];

/**
 * Delays some operations of a disk. A simulated disk answers at once, so that no entry could be
 * applied during a read, and no crash could separate a snapshot from the removal of its segments.
 *
 * @param rate probability of a delay
 */
export function slowFiles(
  files: Files,
  rate: number,
  { clock, random }: { readonly clock: Clock; readonly random: SeededRandom },
): Files {
  const slow = <Target extends Files | OpenFile>(target: Target, delayed: readonly string[]): Target =>
    new Proxy(target, {
      get: (_, name: string) => {
        const found: unknown = Reflect.get(target, name);
        if (typeof found !== 'function') return found;
        if (!delayed.includes(name)) return found.bind(target);
        return async (...args: unknown[]) => {
          if (random.chance(rate)) await sleep(1 + random.below(random.chance(0.05) ? 150 : 15), clock);
          const result = await found.apply(target, args);
          return name === 'open' ? slow(result, ofOpenFile) : result;
        };
      },
    });
  return rate === 0 ? files : slow(files, ofFiles);
}
