import { sizeText } from '@commitlog/runtime/internal';
import type { NodesAnswer, ShownNode } from '../answers.js';
import { addressOf } from './address.js';
import { element, fill } from './dom.js';
import type { Server } from './server.js';
import { countText } from './shown.js';
import { type Cell, type Row, Table } from './table.js';
import { Polling, type View } from './view.js';

const everyMs = 2000;

/** The nodes of the cluster with their roles, and what `commitlog cluster status` says. */
export class NodesView implements View {
  readonly root: HTMLElement;
  readonly #server: Server;
  readonly #polling = new Polling(everyMs);
  readonly #content: HTMLElement;
  readonly #sentence = element('p', { role: 'status' });
  readonly #table = new Table(
    [
      'Node',
      'Address',
      'Role',
      'Health',
      { number: 'Replicas' },
      { number: 'Leaders' },
      'Disk',
      { number: 'Used' },
      { number: 'Free' },
    ],
    'There are no nodes.',
  );
  readonly #atRisk = element('p');
  readonly #pauses = new Table(['Subject', 'Quota', 'Node', { number: 'Last pause' }], '');
  readonly #throttled = element(
    'section',
    { hidden: true },
    element('h2', {}, 'Throttled subjects'),
    this.#pauses.root,
  );
  readonly #timeline = element('a', { target: '_blank', rel: 'noreferrer' }, 'Timeline of this node');

  constructor(server: Server) {
    this.#server = server;
    this.#timeline.hidden = true;
    this.#content = element(
      'div',
      { hidden: true },
      this.#sentence,
      this.#table.root,
      element(
        'p',
        { class: 'note' },
        'Replicas and leaders count the logs and partitions that a node stores and leads. Role is its Raft role in the log "default".',
      ),
      this.#atRisk,
      this.#throttled,
      element('p', {}, this.#timeline),
    );
    this.root = element('section', { class: 'nodes' }, element('h1', {}, 'Nodes'), this.#content);
  }

  async run(signal: AbortSignal): Promise<void> {
    try {
      await this.#polling.run(signal, async (current) => this.#show(await this.#server.get('nodes', {}, current)));
    } finally {
      // Without answers, the page cannot say which nodes are up.
      this.#content.hidden = true;
    }
  }

  #show({ sentence, isWell, nodes, atRisk, throttled = [], timeline }: NodesAnswer): void {
    this.#content.hidden = false;
    fill(this.#sentence, sentence);
    this.#sentence.classList.toggle('problem', !isWell);
    this.#table.show(nodes.map(rowOf));
    fill(this.#atRisk, ...riskOf(atRisk));
    this.#throttled.hidden = throttled.length === 0;
    this.#pauses.show(
      throttled.map(({ subject, kind, nodeId, pauseMs }) => ({
        key: `${kind} ${nodeId} ${subject}`,
        cells: [subject, kind, nodeId, `${countText(pauseMs)} ms`],
      })),
    );
    this.#timeline.hidden = timeline === undefined;
    if (timeline !== undefined) this.#timeline.href = timeline;
  }
}

function riskOf({ logs, count }: NodesAnswer['atRisk'] = { logs: [], count: 0 }): (Node | string)[] {
  if (count === 0) return [];
  const links = logs.flatMap((log) => [', ', element('a', { href: addressOf(['log', log]) }, log)]).slice(1);
  const others = count - logs.length;
  return ['Logs at risk: ', ...links, others > 0 ? ` and ${countText(others)} more` : ''];
}

function diskOf({ disk, isDiskFull }: ShownNode): Cell[] {
  if (disk === undefined) return [isDiskFull === undefined ? '' : isDiskFull ? 'full' : 'has space', '', ''];
  const { usedBytes, freeBytes } = disk;
  const percent = Math.ceil((100 * usedBytes) / Math.max(usedBytes + freeBytes, 1));
  const meter = element('meter', { value: percent, max: 100, low: 80, high: 90, optimum: 0, 'aria-label': 'Disk use' });
  const use = element('span', {}, meter, `${percent} %${isDiskFull ? ', full' : ''}`);
  return [use, sizeText(usedBytes), sizeText(freeBytes)];
}

function rowOf(node: ShownNode, at: number): Row {
  const { id, address, role, isLeader, isDataLost, isDiskFull } = node;
  const health = node.isOutOfSync ? 'not in sync' : node.health;
  const counts = [node.replicas, node.leaders].map((count) => (count === undefined ? '–' : countText(count)));
  const cells = [
    id,
    address,
    isLeader ? 'leader' : role,
    isDataLost ? 'data lost' : health,
    ...counts,
    ...diskOf(node),
  ];
  // A node with a new disk is listed twice.
  return { key: String(at), cells, health: isDiskFull === true ? 'full' : health };
}
