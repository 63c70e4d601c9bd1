/** @import { Step } from './steps.mjs' */

/**
 * Runs each step once. Steps in real time run one after the other, so that they do not cause each
 * other's timeouts. Only one that `isAlongside` joins them.
 *
 * @template Result
 * @param {Step[]} steps the first one runs alone, because it installs the dependencies
 * @param {(step: Step) => Promise<Result>} run
 * @returns {Promise<Result[]>} in the order of the steps
 */
export async function runSteps(steps, run) {
  /** @type {Result[]} */
  const results = [];
  const rest = steps.slice(1);

  async function runInTurn(/** @type {Iterable<Step>} */ some) {
    for (const step of some) results[steps.indexOf(step)] = await run(step);
  }

  async function runStages() {
    for (const stage of new Set(rest.flatMap((step) => step.stage ?? []))) {
      const members = rest.filter((step) => step.stage === stage);
      const lanes = Map.groupBy(members, ({ isBackground, isAlongside }) => `${isBackground} ${isAlongside}`);
      await Promise.all(lanes.values().map(runInTurn));
    }
  }

  await runInTurn(steps.slice(0, 1));
  // Two runners share this iterator. The second starts when the stages have ended.
  const unstaged = rest.filter(({ stage }) => stage === undefined).values();
  await Promise.all([runInTurn(unstaged), runStages().then(() => runInTurn(unstaged))]);
  return results;
}
