import assert from 'node:assert/strict';
import { setImmediate as settle } from 'node:timers/promises';
import { admitBatch, records } from '@commitlog/record';
import { SeededRandom } from '@commitlog/simulation';
import { decompress } from '../../src/compression/decompress.js';
import { apis } from '../../src/generated/fields.js';
import {
  decodeSubscription,
  fromKafkaBatch,
  KafkaConnection,
  KafkaError,
  MemoryBudget,
  toKafkaBatches,
} from '../../src/index.js';
import { refusalOf } from '../refusal.js';
import { compressedTexts, framed, hex, javaBatch, javaVectors, withChecksum } from '../vectors/vectors.js';

const requests = javaVectors('message').map((words) => hex(words[2]));
const subscriptions = javaVectors('consumer').map((words) => hex(words[1]));
const batches = ['none', 'none', 'none', 'gzip', 'snappy', 'lz4', 'zstd'].map(javaBatch);
const edges = ['00', '01', '7f', '80', 'ff', 'ffff', '7fffffff', '80000000', 'ffffffff0f'].map((text) => hex(text));
const bytesMax = 2 ** 18;
const failuresMax = 10;

/** Each returns whether the input was accepted, and throws if a promise is broken. */
const targets = { connection, batch, compression, subscription };

/** Returns the failures, and how often each target accepted and refused its input. */
export async function fuzz(
  seed: number,
  cases: number,
): Promise<{ outcomes: Record<string, number>; failures: string[] }> {
  const outcomes: Record<string, number> = {};
  const failures: string[] = [];
  for (let i = 0; i < cases && failures.length < failuresMax; i += 1) {
    const random = new SeededRandom(`${seed}/${i}`);
    const [name, target] = random.pick(Object.entries(targets));
    try {
      const outcome = `${name} ${(await target(random)) ? 'accepted' : 'refused'}`;
      outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
    } catch (error) {
      failures.push(`--seed ${seed}, case ${i}: ${(error as Error).stack}`);
    }
  }
  return { outcomes, failures };
}

function mutated(bytes: Buffer, random: SeededRandom): Buffer {
  const at = random.below(1 + Math.min(bytes.length, random.pick([128, Infinity])));
  const added = random.pick([
    random.pick(edges),
    random.bytes(random.below(4)),
    Buffer.of((bytes[at] ?? 0) ^ (1 << random.below(8))),
  ]);
  const removed = random.chance(0.8) ? added.length : random.pick([0, 1, 7, bytes.length]);
  const result = Buffer.concat([bytes.subarray(0, at), added, bytes.subarray(at + removed)]);
  return random.chance(0.3) ? mutated(result, random) : result;
}

/** A connection ends once, frees its memory, and calls no handler without authentication. */
async function connection(random: SeededRandom): Promise<boolean> {
  const budget = new MemoryBudget(1 + random.below(2000));
  const sasl = random.chance(0.2) ? { authenticate: () => false } : undefined;
  const reasons: unknown[] = [];
  const handle = (): object => (sasl === undefined ? {} : assert.fail('not authenticated'));
  const target = new KafkaConnection(
    {},
    {
      budget,
      sasl,
      handlers: Object.fromEntries(Object.keys(apis).map((name) => [name, handle])),
      transport: {
        write(parts, onSent) {
          const frame = Buffer.concat(parts);
          assert.equal(frame.readInt32BE(), frame.length - 4);
          if (random.chance(0.5)) onSent();
          else queueMicrotask(onSent);
        },
        pause() {},
        resume() {},
        close: (reason) => reasons.push(reason),
      },
    },
  );
  const frames = [
    framed(random.pick(requests)),
    framed(mutated(random.pick(requests), random)),
    mutated(framed(random.pick(requests)), random),
  ];
  for (let rest = Buffer.concat(frames); rest.length > 0;) {
    const length = random.below(100);
    target.receive(rest.subarray(0, length));
    rest = rest.subarray(length);
    await Promise.resolve();
  }
  if (random.chance(0.1)) target.close();
  else target.end();
  await settle();
  assert.deepEqual([reasons.length, budget.usedBytes], [1, 0]);
  if (!(reasons[0] instanceof KafkaError)) assert.ifError(reasons[0]);
  return reasons[0] === undefined;
}

/** A converted batch is valid for a leader, and a Fetch returns its records. */
function batch(random: SeededRandom): boolean {
  const kafka = withChecksum(mutated(random.pick(batches), random));
  const convert = (bytes: Buffer): Buffer => fromKafkaBatch(bytes, { batchBytesMax: bytesMax, allowsLz4: false });
  if (refusalOf(() => convert(kafka)) !== 'accepted') return false;
  const ours = convert(kafka);
  admitBatch(ours, { batchBytesMax: bytesMax });
  const contentOf = (bytes: Buffer): unknown =>
    Array.from(records(bytes), ({ time, key, value, headers }) => [time, key, value, headers]);
  assert.deepEqual(contentOf(convert(toKafkaBatches(ours).records[0]!)), contentOf(ours));
  return true;
}

/** The output is within its limit, and contains nothing of an earlier batch. */
function compression(random: SeededRandom): boolean {
  const { codec, bytes } = random.pick(compressedTexts);
  const input = mutated(bytes, random);
  const outcome = refusalOf(() => {
    const shared = decompress(codec, input, bytesMax);
    const first = Buffer.from(shared);
    shared.fill(0xaa);
    assert.ok(first.length <= bytesMax && first.equals(decompress(codec, input, bytesMax)), 'wrong output');
  });
  return outcome === 'accepted';
}

function subscription(random: SeededRandom): boolean {
  return decodeSubscription(mutated(random.pick(subscriptions), random)) !== undefined;
}
