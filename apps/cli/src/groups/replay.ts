import { lettersNameOf } from '@commitlog/api';
import type { Groups, ReplayOptions, ReplayStep } from '@commitlog/client';
import { untilAborted } from '@commitlog/runtime';
import { CommandError } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { count, some } from '../presentation/quantity.js';
import { numeric, table } from '../presentation/table.js';

/** Replays the dead letters of a group, and prints the result: also after a signal. */
export async function replay(
  groups: Groups,
  { group, signal, ...options }: ReplayOptions & { readonly group: string; readonly signal: AbortSignal },
  invocation: Invocation,
): Promise<void> {
  /** The sums of the steps, by log. */
  const done = new Map<string, ReplayStep>();
  const said = new Set<string>();
  const say = (line: string): void => {
    if (!said.has(line)) invocation.world.err.write(`commitlog: ${line}\n`);
    said.add(line);
  };
  let pending = 0;
  let isWaiting = false;
  const onWaiting = ({ message }: Error): void => {
    signal.throwIfAborted();
    if (!isWaiting) invocation.world.err.write(`commitlog: waiting for the cluster: ${message}\n`);
    isWaiting = true;
  };
  const run = async (): Promise<void> => {
    for await (const step of groups.replay(group, { ...options, onWaiting })) {
      const { log, deadLetterLog = lettersNameOf(log), replayed, waiting, skipped, toSource, warnings } = step;
      isWaiting = false;
      if (replayed > 0 || done.has(log))
        done.set(log, { ...step, replayed: (done.get(log)?.replayed ?? 0) + replayed });
      if (!toSource) pending += replayed + waiting;
      const trimmed = `skipped ${some(skipped, 'trimmed record')} of "${deadLetterLog}", of this or other groups`;
      for (const warning of skipped > 0 ? [...warnings, trimmed] : warnings) say(`warning: ${warning}`);
      if (signal.aborted) break;
    }
  };
  try {
    await untilAborted(run(), signal);
  } catch (error) {
    // The next run does not report these again.
    const steps = [...done.values()];
    if (signal.aborted && steps.length > 0) {
      printReplayed(group, steps, pending, invocation);
      const message = 'interrupted: further letters may have been replayed. Repeat the command for the rest';
      throw new CommandError('interrupted', message, { cause: error });
    }
    for (const { log, replayed, toSource, isLast } of steps) {
      say(`replayed ${isLast ? '' : 'at least '}${some(replayed, 'record')} ${toSource ? 'to' : 'of'} "${log}"`);
    }
    throw error;
  }
  printReplayed(group, [...done.values()], pending, invocation);
}

function printReplayed(group: string, steps: readonly ReplayStep[], pending: number, { print }: Invocation): void {
  const logs = steps.map(({ log, replayed }) => ({ log, records: replayed }));
  const records = logs.reduce((sum, log) => sum + log.records, 0);
  const rows = logs.map((log) => [log.log, count(log.records)]);
  const lines = table(['log', numeric('records')], rows);
  const note =
    pending === 0
      ? ''
      : `; ${count(pending)} pending until group "${group}" has processed ${pending === 1 ? 'it' : 'them'}`;
  const text =
    records === 0
      ? `no ${pending === 0 ? '' : 'further '}dead letters to replay${note}\n`
      : `replayed ${some(records, 'dead letter')}${note}\n\n${lines}`;
  print({ json: { group, records, pending, logs }, lines: logs, text });
}
