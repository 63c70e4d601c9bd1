import { shellWord, sizeText } from '@commitlog/runtime/internal';
import type { LogAnswer } from '../answers.js';
import type { Action, ActionCall } from './action.js';
import { commandText } from './command.js';
import { element } from './dom.js';
import { placeField, requiredField, textField } from './fields.js';
import { visibleJson } from './invisible.js';
import type { Choice } from './record-form.js';
import { inDoubt, type Parameters, withLogId } from './server.js';
import { countText, heldBackText, recordsText } from './shown.js';

interface Download {
  readonly file: Blob;
  readonly count: number;
  readonly isComplete: boolean;
  /** Says which open transaction has ended it. */
  readonly heldBack: string;
}

/** The browser keeps a download in its memory until it is complete. */
const downloadBytesMax = 256 * 1024 * 1024;

export function appendRecord({ name: log, partitions, logId, isCompacted = false }: LogAnswer): Action {
  const text = element('textarea', { rows: 5, required: true, spellcheck: 'false' });
  const isKeyed = partitions !== undefined || isCompacted;
  const keyHint = isCompacted ? 'replaces the value of this key' : 'optional; chooses the partition';
  return {
    name: 'append-log',
    title: `Append a record to ${log}`,
    subject: log,
    fields: [
      textField('key', 'Key', { required: isCompacted, placeholder: isKeyed ? keyHint : 'none' }),
      { option: 'value', label: 'Value', controls: [text], value: () => text.value },
    ],
    label: 'Append',
    command: ({ key, value = 'VALUE' }) => {
      const flags = [
        ...(key === undefined ? [] : ['--key', key]),
        ...(value.includes('\n') ? ['--delimiter', '\\0'] : []),
      ];
      return `printf %s ${shellWord(value)} | ${commandText('produce', '--log', log, ...flags)}`;
    },
    run: async ({ parameters, server, signal }) => {
      try {
        const appended = await server.act('append-log', withLogId(parameters, logId), signal);
        return `Appended the record to ${appended.log} at offset ${countText(appended.offset)}.`;
      } catch (cause) {
        throw inDoubt(cause, 'The record may have been appended: check the log before you try again.');
      }
    },
  };
}

/** @param shown the records of the page */
export function downloadRecords({ name: log, partitions }: LogAnswer, shown: Choice): Action {
  return {
    name: 'download-log',
    title: `Download records of ${log}`,
    subject: log,
    fields: [
      placeField(
        'from',
        'From',
        partitions === undefined ? ['start', 'offset', 'time'] : ['start', 'time'],
        shown.from,
      ),
      textField('text', 'Key, value or header contains', { value: shown.text, placeholder: 'anything' }),
      textField('fields', 'JSON fields', { value: shown.fields, placeholder: 'anything' }),
      requiredField('limit', 'Maximum records', { value: '100000', inputmode: 'numeric', pattern: '[1-9][0-9]*' }),
    ],
    label: 'Download',
    command: ({ from = 'start', text, fields, limit = 'NUMBER' }) => {
      const filters = [...(text ? ['--contains', text] : []), ...(fields ? ['--fields', fields] : [])];
      return commandText('consume', '--log', log, '--from', from, ...filters, '--limit', limit, '--output', 'ndjson');
    },
    run: async (call) => {
      const { file, count, isComplete, heldBack } = await collect(log, call);
      if (count === 0) throw new Error(`No records match.${heldBack}`);
      const name = `${log.replaceAll(/[^\w.-]/g, '-')}.ndjson`;
      const href = URL.createObjectURL(file);
      element('a', { href, download: name }).click();
      // Some browsers read the file after the click has returned.
      setTimeout(() => URL.revokeObjectURL(href), 60_000);
      const rest = isComplete
        ? heldBack
        : ' The download reached the maximum number of records before the end of the log.';
      return `Downloaded ${recordsText(count)} as ${name} (${sizeText(file.size)}).${rest}`;
    },
  };
}

/** Requests the records up to the end that the log has now. */
async function collect(log: string, { parameters, server, signal, onProgress }: ActionCall): Promise<Download> {
  const { from = 'start', text = '', fields } = parameters;
  const limit = Number(parameters.limit);
  let place: Parameters = /^(start|\d+)$/.test(from) ? { offset: from } : { timeMs: String(Date.parse(from)) };
  let file = new Blob();
  let heldBack = '';
  for (let count = 0; ;) {
    const { records, ranges, logId } = await server.get(
      'download',
      { log, text, ...(fields && { fields }), ...place },
      signal,
    );
    heldBack ||= heldBackText(ranges.flatMap(({ blockedBy }) => blockedBy ?? []));
    const lines = records.slice(0, limit - count).map((record) => `${visibleJson(record)}\n`);
    file = new Blob([file, lines.join('')], { type: 'application/x-ndjson' });
    if (file.size > downloadBytesMax) {
      const advice = `download at most ${countText(count)}, or use the command`;
      throw new Error(`The records take more than ${sizeText(downloadBytesMax)}: ${advice}.`);
    }
    count += lines.length;
    const isComplete = lines.length === records.length && ranges.every(({ to, end }) => to === end);
    if (isComplete || count === limit) return { file, count, isComplete, heldBack };
    onProgress(`${recordsText(count)}, ${sizeText(file.size)}`);
    const [offset, before] = [ranges.map(({ to }) => to).join(), ranges.map(({ end }) => end).join()];
    place = withLogId({ offset, before }, logId);
  }
}
