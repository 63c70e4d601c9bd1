import { type RunnerTask, type RunnerTestFile, type RunnerTestSuite, TestRunner } from 'vitest';

/**
 * The property tests send hundreds of requests each. A test of chunking makes 100,000 assertions in
 * one loop, which blocks the test process for seconds.
 */
const isLong = ({ name }: RunnerTask): boolean => /^(Property-Based|Chunking)/.test(name);

/**
 * Runs the long tests first, and one after the other. So each can end between two restarts of a
 * node. At the same time, and with the streams of all other tests to open, they would take longer
 * than that. They would also delay the tests that must use a stream before it expires.
 */
// oxlint-disable-next-line import/no-default-export -- vitest expects one
export default class LongTestsFirst extends TestRunner {
  onCollected(files: RunnerTestFile[]): void {
    for (const { tasks } of files.flatMap((file) => suitesIn(file))) {
      for (const long of tasks.filter(isLong)) setSequential(long);
      tasks.sort((one, other) => Number(isLong(other)) - Number(isLong(one)));
    }
  }
}

function suitesIn({ tasks }: RunnerTestSuite): RunnerTestSuite[] {
  return tasks.filter((task) => task.type === 'suite');
}

function setSequential(task: RunnerTask): void {
  task.concurrent = false;
  if (task.type === 'suite') for (const child of task.tasks) setSequential(child);
}
