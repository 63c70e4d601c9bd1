import type { LogAnswer, ShownEntry } from '../answers.js';
import type { Action, ActionCall } from './action.js';
import { commandAbout } from './command.js';
import { element } from './dom.js';
import { type Field, requiredField, textField } from './fields.js';
import { AccessError, inDoubt, withLogId } from './server.js';
import { bytesText, timeText, zoneName } from './shown.js';

const kinds = { after: 'After a wait', at: 'At a time', cron: 'Repeatedly (cron)' };
const flags = ['id', 'after', 'at', 'cron', 'time-zone', 'key'];

/** @param isAdmin whether the visitor may set crons */
export function setEntry({ name: log, logId, partitions }: LogAnswer, isAdmin: boolean): Action {
  const text = element('textarea', { rows: 5, required: true, spellcheck: 'false' });
  const time = element('input', { type: 'datetime-local', step: 1, required: true });
  const offered = Object.entries(kinds).filter(([value]) => isAdmin || value !== 'cron');
  const kind = element('select', {}, ...offered.map(([value, label]) => element('option', { value }, label)));
  const only = (wanted: keyof typeof kinds, field: Field): Field => ({
    ...field,
    isHidden: () => kind.value !== wanted,
  });
  // The node may run in another time zone.
  const at = (): string => (time.value === '' ? '' : new Date(time.value).toISOString());
  return {
    name: 'schedule-log',
    title: `Schedule a record in ${log}`,
    subject: log,
    fields: [
      textField('id', 'Id', { placeholder: 'a random one; a cron needs its own' }),
      { option: 'kind', label: 'Deliver', controls: [kind], value: () => '' },
      only('after', requiredField('after', 'Wait', { placeholder: 'such as 30min or 24h' })),
      only('at', { option: 'at', label: `Time (${zoneName})`, controls: [time], value: at }),
      only('cron', requiredField('cron', 'Expression', { placeholder: 'such as 0 3 * * *' })),
      only('cron', textField('time-zone', 'Time zone', { value: zoneName, placeholder: 'UTC' })),
      textField('key', 'Key', { placeholder: partitions === undefined ? 'the id' : 'the id; chooses the partition' }),
      { option: 'value', label: 'Value', controls: [text], value: () => text.value },
    ],
    label: 'Schedule',
    command: (parameters) => {
      const given = flags.flatMap((flag) => (parameters[flag] === undefined ? [] : [`--${flag}`, parameters[flag]]));
      return commandAbout(['schedule', 'set'], parameters.value ?? 'VALUE', '--log', log, ...given);
    },
    needsWarning: ({ id }) => id !== undefined,
    warning: async (call) => {
      const replaced = await pendingEntry(log, call).catch((error: unknown) =>
        error instanceof AccessError ? null : Promise.reject(error),
      );
      if (replaced === null) return 'If an entry with this id is pending, it will be replaced.';
      return replaced && `This replaces ${entryText(replaced)}.`;
    },
    run: async ({ parameters, server, signal }) => {
      try {
        const { id, dueMs } = await server.act('schedule-log', withLogId(parameters, logId), signal);
        return `Scheduled ${id} for ${timeText(dueMs)}.`;
      } catch (cause) {
        throw inDoubt(cause, 'The record may have been scheduled: check the list before you try again.');
      }
    },
  };
}

export function cancelEntry({ name: log, logId }: LogAnswer, id: string): Action {
  let dueMs = 0;
  return {
    name: 'unschedule-log',
    title: `Cancel the entry ${id}`,
    subject: log,
    label: 'Cancel the entry',
    command: () => commandAbout(['schedule', 'cancel'], id, '--log', log),
    warning: async (call) => {
      const entry = await pendingEntry(log, { ...call, parameters: { id } });
      if (entry === undefined) throw new Error('The entry is no longer pending: it was delivered or cancelled.');
      dueMs = entry.dueMs;
      return `This removes ${entryText(entry)}. That cannot be undone.`;
    },
    run: async ({ parameters, server, signal }) => {
      await server.act('unschedule-log', withLogId({ ...parameters, id }, logId), signal);
      return `Cancelled ${id}.${dueMs <= Date.now() ? ' It was due already, so its record may be in the log.' : ''}`;
    },
  };
}

async function pendingEntry(log: string, { parameters, server, signal }: ActionCall): Promise<ShownEntry | undefined> {
  return (await server.get('schedule', { log, id: parameters.id! }, signal)).entries[0];
}

function entryText({ dueMs, cron, timeZone, value }: ShownEntry): string {
  const text = bytesText(value);
  const content = `with the value "${text.slice(0, 100)}${text.length > 100 ? '…' : ''}"`;
  if (cron === undefined) return `the record that is due at ${timeText(dueMs)}, ${content}`;
  return `the cron ${cron} (${timeZone}) and all its future records, ${content}`;
}
