import { element } from './dom.js';
import { AccessError, type Server } from './server.js';
import { pause } from './view.js';

const everyMs = 10_000;

/** Says on every page if the cluster has a problem, to visitors who may see the nodes. */
export class ClusterState {
  readonly root: HTMLElement = element('p', { role: 'alert', class: 'problem cluster-state' });
  readonly #server: Server;

  constructor(server: Server) {
    this.#server = server;
  }

  /** Ends if the visitor may not see the nodes. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        const { sentence, isWell, needsRenewal, needsSpace } = await this.#server.get('nodes', {}, signal);
        this.#show(isWell && !needsRenewal && !needsSpace ? '' : sentence);
      } catch (error) {
        if (error instanceof AccessError) return;
        // The view says that the server does not answer.
        this.#show('');
      }
      await pause(everyMs, signal);
    }
  }

  #show(sentence: string): void {
    if (this.root.textContent === sentence) return;
    const link = element('a', { href: '#/nodes' }, sentence);
    this.root.replaceChildren(...(sentence === '' ? [] : [link]));
  }
}
