import { createServer, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { networkInterfaces } from 'node:os';
import { type Browser, listen, openBrowser, whyNoBrowser } from '@commitlog/web-page/test/browser/chromium.js';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { hasLoopbackRange } from '../../../../scripts/test-setup/loopback.mjs';
import { livePage, type TraceEvent } from '../../src/index.js';
import type { Inspection } from '../../src/viewer/inspection.js';

declare global {
  interface Window {
    timeline: Inspection;
  }
}

if (whyNoBrowser !== null) console.warn(`The live page is not tested in a browser: ${whyNoBrowser}`);

const hasIpv6 = Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === '::1'));

interface FakeNodeInit {
  /** IP address to listen on. */
  readonly host?: string;
  readonly port?: number;
  readonly refusals?: number;
  /** Error of its wall clock. */
  readonly calendarMs?: number;
}

/** A node's server: serves the page and streams events. */
class FakeNode {
  readonly #server: Server;
  readonly #viewers = new Set<ServerResponse>();
  readonly #name: string;
  #startedMs = performance.now();
  /** Number of requests that it refuses first, as a starting agent does. */
  #refusals: number;
  readonly #calendarMs: number;
  readonly #host: string;

  private constructor(name: string, { host = '127.0.0.1', refusals = 0, calendarMs = 0 }: FakeNodeInit) {
    this.#host = host;
    this.#name = name;
    this.#calendarMs = calendarMs;
    this.#refusals = refusals;
    this.#server = createServer((request, response) => {
      if (request.url?.startsWith('/timeline')) {
        response
          .setHeader('content-type', 'text/html')
          .end(livePage({ address: `http://${request.headers.host}${request.url}` }));
        return;
      }
      if (this.#refusals > 0) {
        this.#refusals -= 1;
        response.writeHead(503).end();
        return;
      }
      response.writeHead(200, { 'content-type': 'text/event-stream', 'access-control-allow-origin': '*' });
      const timeOrigin = performance.timeOrigin + this.#calendarMs;
      // Each node's clock has another start.
      const hello = {
        v: 1,
        node: `${name}@s1`,
        name,
        clusterId: 'c',
        atMs: this.#nowMs(),
        epochMs: timeOrigin + performance.now(),
        startedEpochMs: timeOrigin + this.#startedMs,
      };
      response.write(`retry: 100\nevent: hello\ndata: ${JSON.stringify(hello)}\n\n`);
      this.#viewers.add(response);
      this.tell('role', { role: 'follower', leader: null, cause: 'at the start of the stream' });
    });
  }

  static async start(name: string, init: FakeNodeInit = {}): Promise<FakeNode> {
    const node = new FakeNode(name, init);
    await new Promise<void>((resolve) => node.#server.listen(init.port ?? 0, node.#host, resolve));
    return node;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  get url(): string {
    return `http://${this.#host.includes(':') ? `[${this.#host}]` : this.#host}:${this.port}`;
  }

  tell(event: string, fields: Partial<TraceEvent>): void {
    this.tellAll(event, [fields]);
  }

  tellAll(event: string, all: readonly Partial<TraceEvent>[]): void {
    const place = { v: 1, atMs: this.#nowMs(), node: `${this.#name}@s1`, term: 1, index: 0, commit: 0 };
    const text = all
      .map((fields) => `data: ${JSON.stringify({ ...place, event, cause: 'a test', ...fields })}\n\n`)
      .join('');
    for (const viewer of this.#viewers) viewer.write(text);
  }

  gap(lost: number): void {
    for (const viewer of this.#viewers) viewer.write(`event: gap\ndata: ${JSON.stringify({ lost })}\n\n`);
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  #nowMs(): number {
    return performance.now() - this.#startedMs + 5000;
  }
}

describe.skipIf(whyNoBrowser !== null)('the live page, in Chromium', () => {
  let browser: Browser;
  const nodes: FakeNode[] = [];
  beforeAll(async () => {
    browser = await openBrowser();
  });
  afterAll(() => browser?.close());
  afterEach(async () => {
    for (const node of nodes.splice(0)) await node.stop();
  });

  test('shows several nodes as one timeline, follows the present, and shows a restart and missed events', async () => {
    for (const name of ['n1', 'n2', 'n3']) nodes.push(await FakeNode.start(name));
    const [n1, n2, n3] = nodes as [FakeNode, FakeNode, FakeNode];
    const page = await browser.context.newPage();
    const heard = listen(page);
    await page.goto(`${n1.url}/timeline?watch=${nodes.map(({ url }) => url).join()}`);
    const looks = (): Promise<Record<string, string | null>> =>
      page.evaluate(() => window.timeline?.looksAt(performance.now()) ?? {});
    await expect.poll(looks).toEqual({ n1: 'follower', n2: 'follower', n3: 'follower' });

    n1.tell('role', { role: 'leader', term: 2, cause: 'won the election' });
    n1.tell('send', { cause: 'append', message: 1, to: 'n2@s1', messageTerm: 2, term: 2 });
    n2.tell('receive', { cause: 'append', message: 1, from: 'n1@s1', messageTerm: 2, term: 2 });
    await expect.poll(looks).toMatchObject({ n1: 'leader', n2: 'follower' });
    await expect.poll(() => page.evaluate(() => window.timeline.messages)).toEqual({ received: 1, notReceived: 0 });
    expect(await page.evaluate(() => window.timeline.isFollowing)).toBe(true);
    const before = await page.evaluate(() => window.timeline.view.toMs);
    await expect.poll(() => page.evaluate(() => window.timeline.view.toMs)).toBeGreaterThan(before);
    expect(heard.errors).toEqual([]);

    const { port } = n1;
    await n1.stop();
    await expect.poll(looks).toMatchObject({ n1: 'unreachable' });
    n2.tell('role', { role: 'leader', term: 3, cause: 'won the election' });
    await expect.poll(looks).toMatchObject({ n1: 'unreachable', n2: 'leader', n3: 'follower' });
    n3.gap(17);
    const streams = page.getByRole('status', { name: 'Streams' });
    await expect.poll(() => streams.textContent()).toMatch(/n1: unreachable.*n2: live.*n3: live, 17 events missed/);

    nodes[0] = await FakeNode.start('n1', { port, refusals: 1 });
    await expect.poll(looks).toMatchObject({ n1: 'follower', n2: 'leader' });
    await page.getByRole('searchbox').fill('n1 restart');
    await expect.poll(() => page.evaluate(() => window.timeline.found)).toBe(1);
    await page.close();
  });

  test.runIf(hasIpv6 && hasLoopbackRange)('shows nodes named by IP address, IPv6 included', async () => {
    for (const host of ['::1', '::1', '127.0.0.2', '127.0.0.1'])
      nodes.push(await FakeNode.start(`n${nodes.length + 1}`, { host }));
    for (const { url } of nodes) {
      const page = await browser.context.newPage();
      const heard = listen(page);
      await page.goto(`${url}/timeline?watch=${nodes.map((node) => node.url).join()}`);
      const lanes = (): Promise<number> => page.evaluate(() => window.timeline?.lanes.length ?? 0);
      await expect.poll(lanes).toBe(nodes.length);
      expect(heard.errors).toEqual([]);
      await page.close();
    }
  });

  test('continues when a node restarts with its wall clock an hour behind', async () => {
    nodes.push(await FakeNode.start('n1'));
    const { port, url } = nodes[0]!;
    const page = await browser.context.newPage();
    await page.goto(`${url}/timeline`);
    const looks = (): Promise<unknown[]> =>
      page.evaluate(() => window.timeline?.lanes[0]?.spans.map((span) => (span as { look: string }).look) ?? []);
    await expect.poll(looks).toEqual(['follower']);
    await nodes[0]!.stop();
    await expect.poll(looks).toEqual(['follower', 'unreachable']);
    nodes[0] = await FakeNode.start('n1', { port, calendarMs: -3_600_000 });
    await expect.poll(looks).toEqual(['follower', 'unreachable', 'follower']);
    nodes[0]!.tell('role', { role: 'leader', term: 2 });
    await expect.poll(looks).toEqual(['follower', 'unreachable', 'follower', 'leader']);
    await page.close();
  });

  test('explains an address that names no server', async () => {
    const node = await FakeNode.start('n1');
    nodes.push(node);
    const page = await browser.context.newPage();
    await page.goto(`${node.url}/timeline?watch=file:///etc`);
    expect(await page.getByRole('alert').textContent()).toContain('expects addresses of nodes such as http://');
    await page.goto(`${node.url}/timeline?watch=127.0.0.1:${node.port}`);
    await expect.poll(() => page.evaluate(() => window.timeline?.lanes.length ?? 0)).toBe(1);
    await page.close();
  });

  test('stays at a selected moment until the present is requested', async () => {
    const node = await FakeNode.start('n1');
    nodes.push(node);
    const page = await browser.context.newPage();
    // Without ?watch the page watches its own server.
    await page.goto(`${node.url}/timeline`);
    await expect.poll(() => page.evaluate(() => window.timeline?.events ?? 0)).toBe(1);
    await page.keyboard.press('Home');
    const view = await page.evaluate(() => window.timeline.view);
    node.tell('commit', { upTo: 1, index: 1, commit: 1 });
    await expect.poll(() => page.evaluate(() => window.timeline.events)).toBe(2);
    expect(await page.evaluate(() => window.timeline.view)).toEqual(view);
    expect(await page.evaluate(() => window.timeline.isFollowing)).toBe(false);
    await page.keyboard.press(' ');
    await expect.poll(() => page.evaluate(() => window.timeline.isFollowing)).toBe(true);
    await page.close();
  });

  test('keeps the last 100,000 events', async () => {
    const node = await FakeNode.start('n1');
    nodes.push(node);
    const page = await browser.context.newPage();
    await page.goto(`${node.url}/timeline`);
    await expect.poll(() => page.evaluate(() => window.timeline?.events ?? 0)).toBe(1);
    for (let first = 1; first <= 106_000; first += 1000) {
      const lines = Array.from({ length: 1000 }, (_, at) => ({
        index: first + at,
        first: first + at,
        last: first + at,
      }));
      node.tellAll('append', lines);
    }
    const newest = (): Promise<number> => page.evaluate(() => window.timeline.newestIndex);
    await expect.poll(newest).toBe(106_000);
    const events = await page.evaluate(() => window.timeline.events);
    expect([events >= 100_000, events <= 105_000]).toEqual([true, true]);
    await page.close();
  });
});
