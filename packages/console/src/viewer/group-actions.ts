import type { ActionResults, MovedCursor } from '../answers.js';
import type { Action } from './action.js';
import { addressOf } from './address.js';
import { element } from './dom.js';
import { type Field, placeField } from './fields.js';
import { countText } from './shown.js';
import { pause } from './view.js';

/** Number of logs that a text names. */
const namedMax = 5;
const askAgainMs = 250;

function logField(): Field {
  const log = element('input', { placeholder: 'all logs of the group', autocomplete: 'off' });
  return { option: 'log', label: 'Log', controls: [log], value: () => log.value.trim() };
}

export function pauseGroup(group: string): Action {
  return {
    name: 'pause-group',
    title: `Pause ${group}`,
    subject: group,
    fields: [logField()],
    label: 'Pause',
    run: async ({ parameters, server, signal, onProgress }) => {
      let result = await server.act('pause-group', parameters, signal);
      while (result.isRunning) {
        onProgress('Waiting for running handlers');
        await pause(askAgainMs, signal);
        result = await server.act('pause-group', { ...parameters, 'only-waits': 'true' }, signal);
      }
      return pausedText(group, result.paused);
    },
  };
}

export function resumeGroup(group: string): Action {
  return {
    name: 'resume-group',
    title: `Resume ${group}`,
    subject: group,
    fields: [logField()],
    label: 'Resume',
    run: async ({ parameters, server, signal }) =>
      pausedText(group, (await server.act('resume-group', parameters, signal)).paused),
  };
}

function pausedText(group: string, patterns: readonly string[]): string {
  if (patterns.length === 0) return `${group} is not paused.`;
  return `${group} is paused in ${patterns.includes('*') ? 'all logs' : patterns.join(', ')}.`;
}

export function resetGroup(group: string): Action {
  return {
    name: 'reset-group',
    title: `Reset the cursors of ${group}`,
    subject: group,
    fields: [placeField('to', 'Reset to', ['start', 'end', 'offset', 'time']), logField()],
    label: 'Reset',
    warning: async ({ parameters, server, signal }) => {
      const { logs } = await server.act('reset-group', { ...parameters, 'dry-run': 'true' }, signal);
      if (logs.length === 0) return 'None of the logs of this group matches.';
      const moves = logs.slice(0, namedMax).map(({ log: name, from, to }) => {
        return `${name} ${from === undefined ? '' : `from ${countText(from)} `}to ${countText(to)}`;
      });
      const others = logs.length > namedMax ? `, and ${countText(logs.length - namedMax)} other logs` : '';
      return `Cursors will be reset: ${moves.join(', ')}${others}.${skippedJobsText(logs)}${repeatedText(logs)}`;
    },
    run: async ({ parameters, server, signal }) => {
      const { logs } = await server.act('reset-group', parameters, signal);
      return `Reset the cursors of ${group} in ${logs.length === 1 ? '1 log' : `${countText(logs.length)} logs`}.`;
    },
  };
}

export function deleteGroup(group: string): Action {
  return {
    name: 'delete-group',
    title: `Delete ${group}`,
    subject: group,
    label: 'Delete',
    warning: async ({ server, signal }) => {
      const { logs, members, next } = await server.get('group', { group }, signal);
      if (members.length > 0)
        throw new Error(`The group has ${countText(members.length, 'worker')}. Stop its workers first.`);
      const where = `${next === '' ? '' : 'more than '}${countText(logs.length, 'log')}`;
      return `The group's cursors in ${where} will be permanently deleted. The records stay, and a new group with this name may process them again.`;
    },
    run: async ({ parameters, server, signal }) => {
      await server.act('delete-group', parameters, signal);
      return `Deleted the group ${group}.`;
    },
    goTo: () => addressOf(['groups']),
  };
}

export function replayGroup(group: string): Action {
  return {
    name: 'replay-group',
    title: `Replay the dead letters of ${group}`,
    subject: group,
    label: 'Replay',
    warning: async () =>
      `Each dead letter will be redelivered to ${group} once. If it is read with a cursor, the records are appended to their source logs instead, so other groups also receive them again.`,
    run: async ({ parameters, server, signal, onProgress }) => {
      let replayed = 0;
      let skipped = 0;
      let waiting = 0;
      const warnings = new Set<string>();
      const notes = (): string => `${waitingText(waiting)}${skippedText(skipped)}${[...warnings].join('')}`;
      // The next replay does not report these counts again.
      const failWithCounts = (cause: Error): never => {
        if (replayed + skipped === 0) throw cause;
        const done = `Replayed at least ${lettersText(replayed)}.${notes()}`;
        throw new Error(`${done} Then the replay failed: ${cause.message}`, { cause });
      };
      for (let next: string | undefined = ''; next !== undefined;) {
        const result: ActionResults['replay-group'] = await server
          .act('replay-group', { ...parameters, after: next }, signal)
          .catch(failWithCounts);
        replayed += result.replayed;
        skipped += result.skipped ?? 0;
        waiting += result.waiting ?? 0;
        for (const warning of result.warnings ?? []) warnings.add(` Warning: ${warning}.`);
        next = result.next;
        onProgress(`${countText(replayed)} replayed`);
      }
      if (replayed === 0) return `${group} has no dead letters to replay.${notes()}`;
      return `Replayed ${lettersText(replayed)}.${notes()}`;
    },
  };
}

function skippedJobsText(logs: readonly MovedCursor[]): string {
  const count = logs.reduce((sum, { skipped = 0 }) => sum + skipped, 0);
  return count === 0 ? '' : ` ${countText(count, 'unprocessed job')} will be skipped.`;
}

function repeatedText(logs: readonly MovedCursor[]): string {
  const count = logs.reduce((sum, { repeated = 0 }) => sum + repeated, 0);
  if (count === 0) return '';
  const losesProgress = logs.some(({ from = 0, to, repeated = 0 }) => repeated > Math.max(from - to, 0));
  const advice = losesProgress ? ' To get past one waiting job, use its Skip button instead.' : '';
  return ` ${countText(count, 'finished job')} will run again.${advice}`;
}

function lettersText(count: number, kind = 'dead'): string {
  return `${countText(count)} ${kind} ${count === 1 ? 'letter' : 'letters'}`;
}

function waitingText(count: number): string {
  return count === 0 ? '' : ` The group has yet to process ${lettersText(count)} of an earlier replay.`;
}

function skippedText(count: number): string {
  return count === 0 ? '' : ` Skipped ${lettersText(count, 'trimmed dead')}, of this or other groups.`;
}
