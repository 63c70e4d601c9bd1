import { sizeText } from '@commitlog/runtime/internal';
import type { LogAnswer, ShownCompaction, ShownSettings, ShownStorage } from '../answers.js';
import type { Action } from './action.js';
import { type ActionDialogComponents, actionButton } from './action-dialog.js';
import { addressOf } from './address.js';
import { element, fill } from './dom.js';
import { changeLog, compactLog, deleteLog, enableCompaction, growLog, trimLog } from './log-actions.js';
import { deadLettersOf, logColumns, logLink, logRow, recordCountOf } from './log-rows.js';
import { appendRecord, downloadRecords } from './record-actions.js';
import type { Choice } from './record-form.js';
import { RequestError } from './server.js';
import { countText, recordsText, timeText } from './shown.js';
import { type Cell, Table } from './table.js';
import { lagTrend, rateTrend } from './trends.js';
import { Polling } from './view.js';

const everyMs = 3000;
/** Number of partitions whose own settings are shown. */
const exceptionsMax = 10;

const risks: Readonly<Record<NonNullable<LogAnswer['risk']>, string>> = {
  stopped:
    'cannot accept appends: a majority of its replicas are down or not in sync. You can still read the records on this node.',
  fragile: 'is one failure away from losing its quorum: some of its replicas are down or not in sync.',
  'under-replicated': 'is under-replicated: it has fewer replicas than its replication factor.',
};

interface LogFactsComponents extends ActionDialogComponents {
  /** The records of the page, with which a download begins. */
  readonly choice: () => Choice;
  readonly onAnswer: (log: LogAnswer) => void;
}

/** Size, settings and readers of a log, and what the visitor can change. */
export class LogFacts {
  readonly root: HTMLElement;
  readonly #name: string;
  readonly #with: LogFactsComponents;
  readonly #polling = new Polling(everyMs);
  readonly #figures = element('dl', { class: 'figures' });
  readonly #table = new Table(logColumns, '');
  readonly #count = element('summary');
  readonly #partitions = element('details', { hidden: true }, this.#count, this.#table.root);
  readonly #facts = element('dl', { class: 'facts' });
  readonly #actions = element('div', { class: 'bar' });
  readonly #risk = element('p', { role: 'status', class: 'problem' });
  #answer: LogAnswer | undefined;

  constructor(name: string, { onDone, ...components }: LogFactsComponents) {
    this.#name = name;
    this.#with = {
      ...components,
      onDone: (...done) => {
        this.#polling.restart();
        onDone(...done);
      },
    };
    const title = element('div', { class: 'title' }, element('h1', {}, name), this.#actions);
    this.root = element('div', {}, title, this.#risk, this.#figures, this.#facts, this.#partitions);
  }

  run(signal: AbortSignal): Promise<void> {
    return this.#polling.run(signal, (current) => this.refresh(current));
  }

  /** Requests the facts once. If the log does not exist, it removes them. */
  async refresh(signal: AbortSignal): Promise<void> {
    try {
      this.#show(await this.#with.server.get('log', { log: this.#name }, signal));
    } catch (error) {
      if (error instanceof RequestError) this.#show({ name: this.#name, groups: [] });
      throw error;
    }
  }

  #show(answer: LogAnswer): void {
    const { risk, partitions } = answer;
    this.#answer = answer;
    const subject = partitions === undefined ? 'This log' : 'A partition';
    fill(this.#risk, risk === undefined ? '' : `${subject} ${risks[risk]}`);
    fill(this.#figures, ...figuresOf(answer));
    fill(this.#facts, ...factsOf(answer));
    fill(this.#actions, ...this.#buttonsFor(answer));
    fill(this.#count, countText(partitions?.length ?? 0, 'partition'));
    this.#table.show(partitions?.map(logRow) ?? []);
    this.#partitions.hidden = partitions === undefined;
    if (answer.lettersOf !== undefined) this.#partitions.open = true;
    this.#with.onAnswer(answer);
  }

  #buttonsFor(answer: LogAnswer): Cell[] {
    const { settings, hasReadOnlySettings, mayAppend, mayRead, partitions, partitionOf, isCompacted } = answer;
    const name = this.#name;
    const offer = (isOffered: boolean | undefined, label: string, action: (log: LogAnswer) => Action): Cell =>
      isOffered ? actionButton(label, () => action(this.#answer!), this.#with) : '';
    const isAdmin = settings !== undefined && !hasReadOnlySettings;
    const mayChange = isAdmin && !settings.isFixed;
    return [
      offer(mayAppend, 'Append', appendRecord),
      offer(mayRead, 'Download', (log) => downloadRecords(log, this.#with.choice())),
      offer(mayChange, 'Edit settings', (log) => changeLog(name, log.settings!, log.isCompacted)),
      offer(mayChange && !isCompacted && partitions !== undefined, 'Add partitions', (log) =>
        growLog(name, log.settings!, log.partitions!.length),
      ),
      offer(mayChange && isCompacted, 'Compact now', (log) => compactLog(name, log.settings!)),
      offer(
        mayChange && !isCompacted && !settings.archiveAfter && partitionOf === undefined,
        'Enable compaction',
        (log) => enableCompaction(name, log.settings!),
      ),
      offer(isAdmin && partitions === undefined, 'Delete old records', (log) =>
        trimLog({ ...log, name }, log.settings!),
      ),
      // Without one of its partitions, a log could not take some keys.
      offer(mayChange && partitionOf === undefined, 'Delete log', (log) => deleteLog(name, log.settings!)),
    ];
  }
}

function figuresOf(log: LogAnswer): Cell[] {
  const { name, end, bytes, archive, lag } = log;
  return [
    fact('Records', recordCountOf(log)),
    fact(archive ? 'Size on disk' : 'Size', bytes === undefined ? '' : sizeText(bytes)),
    fact('Archived', archive ? sizeText(archive.bytes) : ''),
    fact('Records/s', end === undefined ? '' : rateTrend(name, end) || '…'),
    fact('Lag', lagTrend(`log ${name}`, lag)),
  ];
}

function factsOf(log: LogAnswer): Cell[] {
  const { settings, compaction, archive, groups, partitionOf, lettersOf, forks } = log;
  const forkLinks = forks?.names.flatMap((name, at) => [at === 0 ? '' : ', ', logLink(name)]) ?? [];
  const relations = [
    fact('Partition of', partitionOf === undefined ? '' : logLink(partitionOf)),
    fact('Dead letters of', lettersOf === undefined ? '' : logLink(lettersOf)),
    fact('Consumer groups', ...groups.flatMap(readerOf)),
    fact('Dead letters', deadLettersOf(log)),
    fact('Forks', ...forkLinks, forks?.hasMore ? ' and more' : ''),
  ];
  if (settings === undefined) return relations;
  const { ttl = '', hash = '', nodes, contentType } = settings;
  return [
    ...relations,
    fact('Retention', retentionText(settings, compaction !== undefined)),
    fact('Except', ...exceptionsOf(settings, compaction !== undefined)),
    ...(compaction === undefined ? [] : compactionFactsOf(compaction)),
    fact('Archive after', settings.archiveAfter ?? ''),
    fact('Archive backlog', archive ? sizeText(archive.backlogBytes) : ''),
    fact('Archive problem', archive?.problem ?? ''),
    fact('Idle TTL', ttl),
    fact('Replicas', nodes.join(', ') || 'not assigned yet'),
    fact('Content type', contentType),
    fact('Partition hash', hash),
  ];
}

function retentionText({ retention, maxBytes }: ShownStorage, isCompacted: boolean): string {
  const limits = [isCompacted && 'the newest record of each key', retention, maxBytes && `up to ${maxBytes}`];
  return limits.filter(Boolean).join(', ') || 'unlimited';
}

function exceptionsOf({ exceptions = [] }: ShownSettings, isCompacted: boolean): Cell[] {
  const named = exceptions.slice(0, exceptionsMax).flatMap((each, at) => {
    const archive = each.archiveAfter === undefined ? '' : `, archive after ${each.archiveAfter}`;
    const settings = `: ${countText(each.replicas, 'replica')}, retention ${retentionText(each, isCompacted)}${archive}`;
    return [at === 0 ? '' : '; ', logLink(each.log), settings];
  });
  const others = exceptions.length - exceptionsMax;
  return [...named, others > 0 ? `; and ${countText(others)} more` : ''];
}

function compactionFactsOf({
  minAge = '',
  tombstoneAge = '',
  isKnown,
  isRunning,
  last,
  problem = '',
}: ShownCompaction): Cell[] {
  const gain =
    last &&
    `${timeText(last.timeMs)}: kept ${countText(last.recordsAfter)} of ${recordsText(last.recordsBefore)}, ${keptSizeText(last)}`;
  return [
    fact('Minimum compaction lag', minAge),
    fact('Tombstone retention', tombstoneAge),
    fact('Last compaction', isKnown ? (gain ?? 'none yet') : 'unknown', isRunning ? '; one is running now' : ''),
    fact('Compaction failed', problem),
  ];
}

/** Empty if there is no value. */
function fact(name: string, ...value: readonly Cell[]): Cell {
  if (value.every((part) => part === '')) return '';
  return element('div', {}, element('dt', {}, name), element('dd', {}, ...value));
}

function readerOf({ name, lag }: LogAnswer['groups'][number], at: number): (Node | string)[] {
  const link = element('a', { href: addressOf(['group', name]) }, name);
  return [at === 0 ? '' : ', ', link, lag === undefined ? '' : ` (lag ${countText(lag)})`];
}

/** Copies have headers of their own, so the size may have grown. */
function keptSizeText({ bytesBefore, bytesAfter }: NonNullable<ShownCompaction['last']>): string {
  return bytesAfter < bytesBefore
    ? `${sizeText(bytesAfter)} of ${sizeText(bytesBefore)}`
    : `in ${sizeText(bytesAfter)}`;
}
