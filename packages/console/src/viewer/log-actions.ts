import type { ShownSettings } from '../answers.js';
import type { Action } from './action.js';
import { addressOf } from './address.js';
import { commandText } from './command.js';
import { element } from './dom.js';
import { choiceField, limitField, requiredField, textField } from './fields.js';
import { type Parameters, withLogId } from './server.js';
import { countText, recordsText, sizeText } from './shown.js';

const replicas = { 1: '1', 3: '3', 5: '5' };
const types = ['application/json', 'text/plain', 'application/octet-stream'];

/** @param prefix the beginning of its name */
export function createLog(prefix: string): Action {
  const type = element('input', { list: 'types', placeholder: 'application/octet-stream' });
  const list = element('datalist', { id: 'types' }, ...types.map((value) => element('option', { value })));
  const count = textField('partitions', 'Partitions', { type: 'number', min: '1', max: '1024', placeholder: 'none' });
  return {
    name: 'create-log',
    title: 'New log',
    subject: requiredField('log', 'Name', { value: prefix }),
    fields: [
      count,
      {
        ...choiceField('hash', 'Hash that chooses a partition', { '': 'CRC-32', murmur2: 'murmur2, as in Kafka' }),
        isHidden: () => count.value() === '',
      },
      { option: 'content-type', label: 'Type of the values', controls: [type, list], value: () => type.value.trim() },
      choiceField('replicas', 'Nodes that store it', { '': 'default', ...replicas }),
      limitField('retention', 'Keep records for'),
      limitField('max-bytes', 'Maximum size on a node'),
      { ...limitField('ttl', 'Delete it when unused for', { none: 'never' }), isHidden: () => count.value() !== '' },
    ],
    label: 'Create',
    run: async ({ parameters, server, signal }) => {
      await server.act('create-log', parameters, signal);
      return `Created the log ${parameters.log}.`;
    },
    goTo: ({ log = '' }) => addressOf(['log', log]),
  };
}

export function changeLog(log: string, settings: ShownSettings): Action {
  const before = (text: string | undefined) => (text === undefined ? {} : { before: text });
  return {
    name: 'change-log',
    title: settings.hash === undefined ? `Change ${log}` : `Change all partitions of ${log}`,
    subject: log,
    fields: [
      choiceField('replicas', 'Nodes that store it', replicas, String(settings.replicas)),
      limitField('retention', 'Keep records for', before(settings.retention)),
      limitField(
        'max-bytes',
        settings.hash === undefined ? 'Maximum size on a node' : 'Maximum size of a partition',
        before(settings.maxBytes),
      ),
    ],
    label: 'Change',
    needsWarning: (parameters) => lossesOf(parameters).length > 0,
    warning: async ({ parameters }) => lossesOf(parameters).join(' '),
    run: async ({ parameters, server, signal }) => {
      await server.act('change-log', withLogId(parameters, settings.logId), signal);
      return `Changed the log ${log}.`;
    },
  };
}

/** Says what each new limit deletes. */
function lossesOf({ retention = 'unlimited', 'max-bytes': maxBytes = 'unlimited' }: Parameters): string[] {
  const losses: string[] = [];
  if (retention !== 'unlimited') losses.push(`Records older than ${retention} will be deleted for good.`);
  if (maxBytes !== 'unlimited') losses.push(`The oldest records beyond ${maxBytes} will be deleted for good.`);
  return losses;
}

export function trimLog(log: string, settings: ShownSettings): Action {
  return {
    name: 'trim-log',
    title: `Delete the oldest records of ${log}`,
    subject: log,
    fields: [requiredField('before', 'First offset to keep', { inputmode: 'numeric', pattern: '[0-9]+' })],
    label: 'Delete',
    warning: async ({ parameters, server, signal }) => {
      const { start = 0, end, isCompacted } = await server.get('log', { log }, signal);
      const keys = isCompacted
        ? ' That deletes each key whose newest record is among them. To keep all keys, use commitlog log compact.'
        : '';
      if (end === undefined) return `All records before offset ${parameters.before} will be deleted for good.${keys}`;
      const count = Math.max(Math.min(Number(parameters.before), end) - start, 0);
      if (count === 0) return `The log starts at offset ${countText(start)}, so nothing will be deleted.`;
      return `Up to ${recordsText(count)} will be deleted for good.${keys}`;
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
      const {
        start = 0,
        end,
        bytes = 0,
        groups,
        partitions,
        forks,
        isCompacted,
      } = await server.get('log', { log }, signal);
      const readers = groups.length === 0 ? '' : ` Groups that read it: ${groups.map(({ name }) => name).join(', ')}.`;
      const kept =
        forks === undefined
          ? ''
          : ` Its forks keep its records and block its name until you run: ${commandText('log', 'purge', log)}`;
      const parts = partitions === undefined ? '' : `${countText(partitions.length, 'partition')} and `;
      if (end === undefined) {
        return `The log with all its ${parts}records will be deleted. Its size is unknown: no node with the log answers.${readers}${kept}`;
      }
      return `The log with its ${parts}${isCompacted ? 'records' : recordsText(end - start)} (${sizeText(bytes)}) will be deleted.${readers}${kept}`;
    },
    run: async ({ parameters, server, signal }) => {
      const { isPending } = await server.act('delete-log', withLogId(parameters, settings.logId), signal);
      const pending = isPending ? ' Its name is free once a majority of its replicas has confirmed that.' : '';
      return `Deleted the log ${log}.${pending} Unless it is a fork, this brings it back for 24 hours: commitlog log undelete ${log}`;
    },
    goTo: () => addressOf([]),
  };
}
