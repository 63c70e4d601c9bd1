import type { GroupDetails, GroupLogDescription } from '@commitlog/client';
import { shellWord } from '@commitlog/runtime/internal';
import type { Invocation } from '../invocation.js';
import { count, delay, moment, some } from '../presentation/quantity.js';
import { numeric, table } from '../presentation/table.js';
import { pausedText, statusText } from './log-status.js';

/** Members have long random ids. Their beginnings tell them apart. */
const shownIdLength = 8;
/** Without `--all`, so that the text fits on a screen or two. */
const shownLogsMax = 24;

/** The output of `group describe`. The JSON always has every log. */
export function printDetails(
  { name, createTimeMs, members, logs, subscriptions = [], expires, paused }: GroupDetails,
  { all }: { readonly all: boolean },
  { print }: Invocation,
): void {
  const hosts = new Map(members.map(({ id, host }) => [id, host]));
  const isKnown = logs.every(({ lag }) => lag !== undefined);
  const lag = logs.reduce((sum, each) => sum + (each.lag ?? 0), 0);
  const unfinished = logs.reduce((sum, each) => sum + unfinishedOf(each), 0);
  const skipped = logs.reduce((sum, each) => sum + each.skipped, 0);
  const deadLetters = logs.reduce((sum, each) => sum + (each.deadLetters ?? 0), 0);
  const hasLetters = logs.some(({ deadLetterLog }) => deadLetterLog !== undefined);
  const shown = all ? logs : mostUrgent(logs);
  const hidden = [...new Set(logs).difference(new Set(shown))];
  const membersTable = table(
    ['worker', 'host', 'subject', numeric('logs'), 'subscribed to'],
    members.map(({ id, host, subject, assigned, logs: patterns }) => [
      id.slice(0, shownIdLength),
      host || '-',
      subject || '-',
      count(assigned),
      patterns.join(', '),
    ]),
  );
  const logsTable = table(
    [
      'log',
      numeric('cursor'),
      numeric('end'),
      numeric('lag'),
      numeric('time behind'),
      numeric('unfinished'),
      ...(hasLetters ? [numeric('dead letters')] : []),
      'worker',
    ],
    shown.map((log) => [
      log.log,
      count(log.cursor),
      log.end === undefined ? '?' : count(log.end),
      log.lag === undefined ? '?' : count(log.lag),
      log.lagMs === undefined ? '?' : delay(log.lagMs),
      log.lag === undefined ? '?' : count(log.unfinished ?? log.lag),
      ...(hasLetters ? [log.deadLetters === undefined ? '?' : count(log.deadLetters)] : []),
      ownersText(log, hosts),
    ]),
  );
  const remembered = [...new Set(subscriptions.flatMap(({ patterns }) => patterns))];
  const sentence = [
    `group "${name}": ${some(members.length, 'worker')}, ${some(logs.length, 'log')}, ${isKnown ? '' : 'at least '}${some(unfinished, 'record')} to process`,
    ...(paused === undefined ? [] : [pausedText(paused)]),
    ...(deadLetters === 0 ? [] : [some(deadLetters, 'pending dead letter')]),
    ...(skipped === 0 ? [] : [`retention removed ${some(skipped, 'record')} before they were processed`]),
  ].join('; ');
  print({
    json: {
      ...{ group: name, created: moment(createTimeMs), lag: isKnown ? lag : null, skipped },
      unfinished: isKnown ? unfinished : null,
      ...{ members, logs, subscriptions, expires, paused },
    },
    text: [
      sentence,
      '\n',
      ...(members.length === 0 && remembered.some((pattern) => pattern.endsWith('*'))
        ? [`its workers have read ${remembered.join(', ')}\n`]
        : []),
      ...obstaclesOf({ name, members, logs }).map((line) => `warning: ${line}\n`),
      ...(members.length > 0 ? ['\n', membersTable] : []),
      ...(shown.length > 0 ? ['\n', logsTable] : []),
      ...(hidden.length > 0 ? [summaryOf(hidden)] : []),
      ...shown.map(statusText),
    ].join(''),
  });
}

/** Why a group does not advance. */
function obstaclesOf({ name, members, logs }: Pick<GroupDetails, 'name' | 'members' | 'logs'>): string[] {
  const lines: string[] = [];
  for (const { id, silentMs } of members) {
    if (silentMs === undefined) continue;
    lines.push(`worker ${id.slice(0, shownIdLength)} has been silent for ${delay(silentMs)}: it is blocked or cut off`);
  }
  for (const { log, slowHandler: slow, deaths, unreadAncestor, failing } of logs) {
    if (failing)
      lines.push(
        `"${log}" is held back by ${some(failing, 'job')}, which \`commitlog group jobs ${shellWord(name)}\` lists. Remove the cause, use \`group skip\`, or let the worker skip such jobs with giveUp() or maxAttempts`,
      );
    if (unreadAncestor)
      lines.push(
        `"${log}" waits for "${unreadAncestor}", which no worker reads. Read it too, or skip its records: commitlog group reset ${shellWord(name)} --log ${unreadAncestor} --to end`,
      );
    if (slow)
      lines.push(`the handler for offset ${slow.offset} of "${log}" has been running for ${delay(slow.runningMs)}`);
    if (deaths) lines.push(`a process has died ${some(deaths.count, 'time')} at offset ${deaths.offset} of "${log}"`);
  }
  return lines;
}

/** The hosts of several members would not fit into a row. The table of members has them. */
function ownersText({ memberId, sharedBy }: GroupLogDescription, hosts: ReadonlyMap<string, string>): string {
  if (sharedBy !== undefined) return sharedBy.map((id) => id.slice(0, shownIdLength)).join(', ');
  return memberId === undefined ? '-' : `${memberId.slice(0, shownIdLength)} ${hosts.get(memberId) ?? ''}`.trim();
}

function unfinishedOf({ unfinished, lag }: GroupLogDescription): number {
  return unfinished ?? lag ?? 0;
}

function needsAttention(log: GroupLogDescription): boolean {
  return log.lag === undefined || unfinishedOf(log) > 0 || (log.deadLetters ?? 0) > 0;
}

/** Of many logs: those that need attention, first the failing ones, and then by their backlog. */
function mostUrgent(logs: readonly GroupLogDescription[]): readonly GroupLogDescription[] {
  if (logs.length <= shownLogsMax) return logs;
  const fails = ({ lastFailure }: GroupLogDescription): number => (lastFailure === undefined ? 0 : 1);
  return logs
    .filter(needsAttention)
    .sort((a, b) => fails(b) - fails(a) || unfinishedOf(b) - unfinishedOf(a))
    .slice(0, shownLogsMax);
}

function summaryOf(hidden: readonly GroupLogDescription[]): string {
  const behind = hidden.filter(needsAttention);
  const records = behind.reduce((sum, log) => sum + unfinishedOf(log), 0);
  const parts = [
    ...(behind.length === 0 ? [] : [`${some(behind.length, 'log')} with ${some(records, 'record')} to process`]),
    ...(behind.length === hidden.length ? [] : [`${some(hidden.length - behind.length, 'log')} with nothing to do`]),
  ];
  return `\nnot shown: ${parts.join(', and ')}. --all prints every log\n`;
}
