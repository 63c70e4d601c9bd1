import { sizeText } from '@commitlog/runtime/internal';
import type { LogAnswer, Losses, ShownSettings } from '../answers.js';
import type { Action, ActionCall } from './action.js';
import { addressOf } from './address.js';
import { commandText } from './command.js';
import { element } from './dom.js';
import { choiceField, type Field, flagField, limitField, requiredField, textField } from './fields.js';
import { recordCountOf } from './log-rows.js';
import { type Parameters, withLogId } from './server.js';
import { countText, recordsText } from './shown.js';

const partitionsMax = 1024;
const replicas = { 1: '1', 3: '3', 5: '5' };
const types = ['application/json', 'text/plain', 'application/octet-stream'];

/** @param prefix the beginning of its name */
export function createLog(prefix: string): Action {
  const type = element('input', { list: 'types', placeholder: 'application/octet-stream' });
  const list = element('datalist', { id: 'types' }, ...types.map((value) => element('option', { value })));
  const count = textField('partitions', 'Partitions', {
    type: 'number',
    min: '1',
    max: `${partitionsMax}`,
    placeholder: 'none',
  });
  const compact = flagField('compact', 'Enable compaction');
  return {
    name: 'create-log',
    title: 'New log',
    subject: requiredField('log', 'Name', { value: prefix }),
    fields: [
      count,
      {
        ...choiceField('hash', 'Partition hash', { '': 'CRC-32', murmur2: 'murmur2, as in Kafka' }),
        isHidden: () => count.value() === '',
      },
      { option: 'content-type', label: 'Content type', controls: [type, list], value: () => type.value.trim() },
      choiceField('replicas', 'Replication factor', { '': 'default', ...replicas }),
      compact,
      limitField('retention', 'Retention time', { none: 'default' }),
      limitField('max-bytes', 'Retention size per replica', { none: 'default' }),
      { ...archiveField(), isHidden: () => compact.value() !== '' },
      {
        ...limitField('ttl', 'Delete log if idle for (TTL)', { none: 'never' }),
        isHidden: () => count.value() !== '' || compact.value() !== '',
      },
    ],
    label: 'Create',
    run: async ({ parameters, server, signal }) => {
      const { existed } = await server.act('create-log', parameters, signal);
      return existed ? `The log ${parameters.log} exists already.` : `Created the log ${parameters.log}.`;
    },
    goTo: ({ log = '' }) => addressOf(['log', log]),
  };
}

function archiveField(before = ''): Field {
  return limitField('archive-after', 'Archive records after', { before, none: 'off', cleared: 'off' });
}

export function changeLog(log: string, settings: ShownSettings, isCompacted = false): Action {
  const before = (text: string | undefined) => (text === undefined ? {} : { before: text });
  return {
    name: 'change-log',
    title: settings.hash === undefined ? `Settings of ${log}` : `Settings of all partitions of ${log}`,
    subject: log,
    fields: [
      choiceField('replicas', 'Replication factor', replicas, String(settings.replicas)),
      limitField('retention', 'Retention time', before(settings.retention)),
      limitField(
        'max-bytes',
        settings.hash === undefined ? 'Retention size per replica' : 'Retention size per partition',
        before(settings.maxBytes),
      ),
      ...(isCompacted ? [] : [archiveField(settings.archiveAfter)]),
    ],
    label: 'Save',
    needsWarning: (parameters) => limitTexts(parameters).length > 0,
    warning: async ({ parameters, server, signal }) => {
      const { losses } = await server.get('retention-losses', withLogId(parameters, settings.logId), signal);
      return `${limitTexts(parameters).join(' ')}\n${lossText(losses)}`;
    },
    run: async ({ parameters, server, signal }) => {
      const { isUnchanged } = await server.act('change-log', withLogId(parameters, settings.logId), signal);
      return isUnchanged ? `Nothing was changed: ${log} has these settings already.` : `Saved the settings of ${log}.`;
    },
  };
}

/** Says what each new limit deletes. */
function limitTexts({ retention = 'unlimited', 'max-bytes': maxBytes = 'unlimited' }: Parameters): string[] {
  const losses: string[] = [];
  if (retention !== 'unlimited') losses.push(`Records older than ${retention} will be permanently deleted.`);
  if (maxBytes !== 'unlimited') losses.push(`The oldest records beyond ${maxBytes} will be permanently deleted.`);
  return losses;
}

function lossText(losses: Losses | undefined): string {
  if (losses === undefined) return 'The number of these records is unknown, because the log is not responding.';
  const { records, isEstimate, groups, otherGroups, forks } = losses;
  if (records === 0) return 'No record will be deleted now.';
  const named = groups.map(({ name, records: count }) => `${name} (${countText(count)})`);
  if (otherGroups > 0) named.push(`${countText(otherGroups, 'group')} that you may not see`);
  const unprocessed = named.length === 0 ? '' : ` Not processed yet by: ${named.join(', ')}.`;
  const shared = forks
    ? ` Forks lose those that they share: ${forks.names.join(', ')}${forks.hasMore ? ' and more' : ''}.`
    : '';
  return `${isEstimate ? 'About ' : ''}${recordsText(records)} will be permanently deleted now.${unprocessed}${shared}`;
}

function readersText({ groups }: LogAnswer): string {
  const named = groups.map(({ name, lag }) => (lag ? `${name} (${recordsText(lag)} behind)` : name));
  return named.length === 0 ? '' : ` Groups that read it: ${named.join(', ')}.`;
}

/** The number of records that compaction may remove, and the groups that would miss them. */
async function compactedText(log: string, { server, signal }: ActionCall): Promise<string> {
  const answer = await server.get('log', { log }, signal);
  const count = recordCountOf(answer);
  return `${count === '' ? '' : ` Records in the log: ${count}.`}${readersText(answer)}`;
}

/** @param before the number of partitions that it has */
export function growLog(log: string, { logId }: ShownSettings, before: number): Action {
  const range = { min: `${before + 1}`, max: `${partitionsMax}`, value: `${Math.min(2 * before, partitionsMax)}` };
  const count = requiredField('partitions', `Partitions (now ${countText(before)})`, { type: 'number', ...range });
  const isMultiple = (): boolean => Number(count.value()) % before === 0;
  const disorder = `This is not a multiple of ${before}, so a worker may receive the records of a key out of order.`;
  const warnings = [
    'Existing records stay in their partitions. Afterwards, you cannot reduce the partition count or enable compaction.',
    'Kafka clients have no ordering guarantee across the change. Access rules and tokens that name individual partitions do not cover the new ones.',
  ];
  return {
    name: 'change-log',
    title: `Add partitions to ${log}`,
    subject: log,
    fields: [count, { ...flagField('unordered', 'Give up per-key ordering'), isHidden: isMultiple }],
    label: 'Add',
    warning: async ({ parameters, server, signal }) => {
      if (!isMultiple() && !parameters.unordered) throw new Error(`${disorder} Enter a multiple, or check the box.`);
      await server.act('grow-log', withLogId({ ...parameters, 'dry-run': 'true' }, logId), signal);
      return [...(isMultiple() ? [] : [disorder, '']), ...warnings].join('\n');
    },
    run: async ({ parameters, server, signal }) => {
      await server.act('grow-log', withLogId(parameters, logId), signal);
      return `The log ${log} now has ${countText(Number(parameters.partitions), 'partition')}.`;
    },
  };
}

export function enableCompaction(log: string, { logId, retention, maxBytes }: ShownSettings): Action {
  const removal =
    'Compaction removes all but the newest record of each key, even if a group has not read them yet. It may start immediately and cannot be disabled. Existing records without a key are kept.';
  const warnings = [
    '',
    'A compacted log rejects:',
    '• reads and forks by the Durable Streams protocol (HTTP)',
    "• readers and groups whose SDK or command line is too old to support compaction, and gRPC's Consume and ConsumeStream",
    '• new records without a key, and dead letters',
    '• requests to add partitions',
  ];
  const lifted = (retention ?? maxBytes) ? { retention: 'unlimited', 'max-bytes': 'unlimited' } : undefined;
  if (lifted) {
    warnings.push(
      '',
      'The retention limits of this log are lifted, because they would remove the current value of a key. If you need them, set them again afterwards.',
    );
  }
  const flags = Object.entries(lifted ?? {}).flatMap(([option, value]) => [`--${option}`, value]);
  return {
    name: 'change-log',
    title: `Enable compaction for ${log}`,
    subject: log,
    label: 'Enable',
    command: () => commandText('log', 'change', log, '--compact', ...flags),
    warning: async (call) => [removal + (await compactedText(log, call)), ...warnings].join('\n'),
    run: async ({ server, signal }) => {
      await server.act('change-log', withLogId({ log, compact: 'true', ...lifted }, logId), signal);
      return `Enabled compaction for the log ${log}.`;
    },
  };
}

export function compactLog(log: string, { logId }: ShownSettings): Action {
  return {
    name: 'compact-log',
    title: `Compact ${log} now`,
    subject: log,
    label: 'Compact',
    warning: async (call) =>
      `Replaced and deleted values will be permanently removed, even if a group has not read them yet.${await compactedText(log, call)}`,
    run: async ({ parameters, server, signal }) => {
      await server.act('compact-log', withLogId(parameters, logId), signal);
      return `Requested compaction of ${log}. The result will appear under "Last compaction".`;
    },
  };
}

export function trimLog({ name: log, isCompacted, hasGrown }: LogAnswer, settings: ShownSettings): Action {
  return {
    name: 'trim-log',
    title: `Delete the oldest records of ${log}`,
    subject: log,
    fields: [requiredField('before', 'First offset to keep', { inputmode: 'numeric', pattern: '[0-9]+' })],
    label: 'Delete',
    warning: async ({ parameters, server, signal }) => {
      const { losses } = await server.get('trim-losses', withLogId(parameters, settings.logId), signal);
      if (losses?.records === 0) return lossText(losses);
      let keys = '';
      if (isCompacted)
        keys = ' That deletes each key whose newest record is among them. To keep all keys, use commitlog log compact.';
      if (hasGrown)
        keys =
          ' Partitions were added to this log, so older values of these keys may remain in other partitions. To list those partitions, use commitlog log trim --dry-run.';
      const all = `All records before offset ${parameters.before} will be permanently deleted. `;
      return `${losses === undefined ? all : ''}${lossText(losses)}${keys}`;
    },
    run: async ({ parameters, server, signal }) => {
      const { start } = await server.act('trim-log', withLogId(parameters, settings.logId), signal);
      return `The log ${log} now starts at offset ${countText(start)}.`;
    },
  };
}

export function deleteLog(log: string, settings: ShownSettings): Action {
  return {
    name: 'delete-log',
    title: `Delete ${log}`,
    subject: log,
    label: 'Delete',
    warning: async ({ server, signal }) => {
      const answer = await server.get('log', { log }, signal);
      const { start = 0, end, bytes = 0, archive, partitions, forks, isCompacted } = answer;
      const readers = readersText(answer);
      const kept =
        forks === undefined
          ? ''
          : ` Its forks keep its records and block its name until you run: ${commandText('log', 'purge', log)}`;
      const soon = AbortSignal.any([signal, AbortSignal.timeout(1000)]);
      // The visitor may lack the permission, or the schedule may have no quorum.
      const pending = await server.get('schedule', { log }, soon).then(
        (answer) => answer.pending,
        () => undefined,
      );
      const scheduled =
        pending === undefined ? 'Any scheduled records' : `Its ${countText(pending, 'scheduled record')}`;
      const schedule = pending === 0 ? '' : ` ${scheduled} will be deleted too.`;
      const parts = partitions === undefined ? '' : `${countText(partitions.length, 'partition')} and `;
      if (end === undefined) {
        return `The log and all its ${parts}records will be deleted. Its size is unknown because none of its replicas is responding.${schedule}${readers}${kept}`;
      }
      return `The log and its ${parts}${isCompacted ? 'records' : recordsText(end - start)} (${sizeText(bytes + (archive?.bytes ?? 0))}) will be deleted.${schedule}${readers}${kept}`;
    },
    run: async ({ parameters, server, signal }) => {
      const { isPending } = await server.act('delete-log', withLogId(parameters, settings.logId), signal);
      const pending = isPending
        ? ' You can reuse its name once a majority of its replicas has confirmed the deletion.'
        : '';
      return `Deleted the log ${log}.${pending} Unless it is a fork, you can undo this within 24 hours: commitlog log undelete ${log}`;
    },
    goTo: () => addressOf([]),
  };
}
