import { SeededRandom } from '@commitlog/simulation';

/** Text with matches at many distances, in several blocks of each compression. */
export function plainText(): Buffer {
  const random = new SeededRandom('text');
  const words = Array.from({ length: 60 }, () => random.uint32().toString(36));
  const line = (): string => `{"id":${random.below(1000)},"user":"${random.pick(words)}"}\n`;
  const part = (): string => Array.from({ length: 80 }, line).join('') + '='.repeat(50_000);
  return Buffer.from(part() + part() + part() + part());
}
