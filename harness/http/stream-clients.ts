import { follow, repeatingFetch } from '@commitlog/http/client';
import { DurableStream, IdempotentProducer, stream } from '@durable-streams/client';
import { BrowserPage, whyNoBrowser } from '../../apps/agent/test/node/browser-page.js';
import { sum } from '../../scripts/kit/statistics.js';
import { until } from '../cluster/waiting.js';

const producers = 4;
/** Records that a producer sends before it waits for all of them. */
const recordsPerFlush = 10;
const readers = ['sse', 'sse', 'long-poll', 'long-poll'] as const;

/** What a reader has received. */
interface Received {
  readonly reader: string;
  readonly records: string[];
}

/** What the clients of a stream have noticed. */
export interface Findings {
  readonly acknowledged: number;
  /** Acknowledged records that a reader has missed, for all readers together. */
  readonly lost: number;
  /** Records that a reader has received again. */
  readonly duplicated: number;
  /** Readers that have received the records in another order than the first one. */
  readonly reordered: number;
  readonly readers: number;
  /** The first difference of each such reader. */
  readonly problems: readonly string[];
}

/**
 * Clients that append numbered records to one JSON stream, and follow it. One reader is a page in a
 * browser, if there is one.
 */
export class StreamClients {
  readonly #url: string;
  readonly #page: BrowserPage | undefined;
  readonly #done = new AbortController();
  readonly #acknowledged: string[] = [];
  readonly #received: Received[] = [];
  readonly #reading: Promise<void>[] = [];
  readonly #producing: Promise<void>;
  #failure: Error | undefined;

  private constructor(url: string, page: BrowserPage | undefined) {
    this.#url = url;
    this.#page = page;
    for (const live of readers) {
      const records: string[] = [];
      this.#received.push({ reader: live, records });
      this.#reading.push(follow<string>({ url, live }, (more) => records.push(...more)));
    }
    const producing = Array.from({ length: producers }, (_, at) => this.#produce(`producer ${at}`));
    this.#producing = Promise.all(producing).then(() => {});
    this.#producing.catch((error: Error) => {
      this.#failure = error;
    });
  }

  /** @param url where to create the stream */
  static async start(url: string): Promise<StreamClients> {
    await DurableStream.create({ url, contentType: 'application/json' });
    return new StreamClients(url, whyNoBrowser === undefined ? await BrowserPage.open(url) : undefined);
  }

  /** Waits until this number of further records is acknowledged. */
  async append(more: number): Promise<void> {
    const wanted = this.#acknowledged.length + more;
    const isOver = async (): Promise<boolean> => this.#acknowledged.length >= wanted || this.#failure !== undefined;
    await until(`${wanted} records are acknowledged`, isOver);
    if (this.#failure !== undefined) throw this.#failure;
  }

  /**
   * Closes the stream, and waits until all readers have reached its end.
   *
   * @param servers addresses of nodes from which the stream is also read as a whole
   */
  async finish(servers: readonly URL[]): Promise<Findings> {
    this.#done.abort();
    await this.#producing;
    await new DurableStream({ url: this.#url }).close();
    const { pathname } = new URL(this.#url);
    for (const server of servers) {
      const response = await stream<string>({ url: new URL(pathname, server), live: false });
      this.#received.unshift({ reader: `from ${server.host}`, records: await response.json() });
    }
    const stored = this.#received[0]!.records;
    let isRead = false;
    void Promise.all(this.#reading).then(() => {
      isRead = true;
    });
    await until('all readers have reached the end of the stream', async () => isRead);
    const page = this.#page;
    if (page !== undefined) {
      await until('the page has all records', async () => (await page.received()).length >= stored.length);
      this.#received.push({ reader: 'page', records: [...(await page.received())] });
    }
    const distinct = this.#received.map(({ records }) => new Set(records));
    const missed = distinct.map((records) => this.#acknowledged.filter((record) => !records.has(record)).length);
    const repeated = this.#received.map(({ records }, at) => records.length - distinct[at]!.size);
    const problems = this.#received.flatMap(({ reader, records }) => {
      const at = records.findIndex((record, offset) => record !== stored[offset]);
      return at === -1 ? [] : [`${reader}: expected "${stored[at]}" at offset ${at}, got "${records[at]}"`];
    });
    return {
      acknowledged: this.#acknowledged.length,
      lost: sum(missed),
      duplicated: sum(repeated),
      reordered: problems.length,
      readers: this.#received.length,
      problems,
    };
  }

  async close(): Promise<void> {
    this.#done.abort();
    await this.#page?.close();
  }

  /** Has several requests in flight. The client must not report an error. */
  async #produce(name: string): Promise<void> {
    let failure: Error | undefined;
    const producer = new IdempotentProducer(
      new DurableStream({ url: this.#url, contentType: 'application/json' }),
      name,
      {
        fetch: repeatingFetch,
        // Each record is a request.
        maxBatchBytes: 1,
        onError: (error) => {
          failure ??= error;
        },
      },
    );
    for (let next = 0; !this.#done.signal.aborted; next += recordsPerFlush) {
      const records = Array.from({ length: recordsPerFlush }, (_, at) => `${name}: ${next + at}`);
      for (const record of records) producer.append(JSON.stringify(record));
      await producer.flush();
      if (failure !== undefined) throw failure;
      this.#acknowledged.push(...records);
    }
  }
}
