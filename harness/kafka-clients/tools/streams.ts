import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { javaProgram, pathOf } from '../installers.js';
import { compact, createTopic, recordsOf, send } from '../topics.js';
import type { Trial } from '../trial.js';

/**
 * Kafka Streams counts words, loses its state, and counts on from its compacted changelog, this
 * time in transactions.
 */
export async function checkStreams(trial: Trial, classPath: string): Promise<void> {
  const { target } = trial;
  const stateDir = join(trial.dir, 'state');
  const settings = {
    ...target.access.java.certificate,
    'application.id': 'word-count',
    'state.dir': stateDir,
    'commit.interval.ms': 500,
    // Each count goes to the changelog, so that compaction has records to remove.
    'statestore.cache.max.bytes': 0,
    // Streams does not leave its group, so its successor waits for this time.
    'session.timeout.ms': 10_000,
  };
  const wordCount = await javaProgram(pathOf('programs/WordCount.java'), classPath);
  await Promise.all([createTopic(target, 'sentences', 3), createTopic(target, 'counts', 3)]);

  /** Sends a sentence 100 times, and returns the number of records that Streams has restored. */
  const count = async (
    value: string,
    guarantee: string,
    expected: Readonly<Record<string, number>>,
  ): Promise<number> => {
    // For a retry, kafkajs would deal out records without a key again, and lose or repeat one.
    const sentences = Array.from({ length: 100 }, (_, at) => ({ value, partition: at % 3 }));
    await send(target, 'sentences', sentences);
    const file = await trial.properties('streams', { ...settings, 'processing.guarantee': guarantee });
    const program = trial.start([...wordCount, file, 'sentences', 'counts']);
    const assertCounted = async (): Promise<void> => {
      const updates = (await recordsOf(target, 'counts')).flat();
      assert.deepEqual(Object.fromEntries(updates.map(({ key, value }) => [`${key}`, Number(`${value}`)])), expected);
    };
    await trial.eventually(assertCounted);
    await program.finish();
    await assertCounted();
    return program.lines.reduce((sum, line) => sum + Number(line), 0);
  };

  assert.equal(await count('to be or not to be', 'at_least_once', { to: 200, be: 200, or: 100, not: 100 }), 0);
  await rm(stateDir, { recursive: true });
  const { before, after } = await compact(target, 'word-count-counts-changelog');
  assert.deepEqual({ before, after }, { before: 600, after: 4 });
  assert.equal(
    await count('not to worry', 'exactly_once_v2', { to: 300, be: 200, or: 100, not: 200, worry: 100 }),
    after,
  );
}
