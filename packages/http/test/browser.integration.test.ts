import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { nodeClock as clock } from '@commitlog/runtime/node';
import { type Browser, openBrowser, whyNoBrowser } from '@commitlog/web-page/test/browser/chromium.js';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { type GatewayComponents, MemoryStreamStore, StreamError } from '../src/index.js';
import { openGateway } from './open-gateway.js';

if (whyNoBrowser !== null) console.warn(`The gateway is not tested in a browser: ${whyNoBrowser}`);

describe.skipIf(whyNoBrowser !== null)('in a browser', () => {
  const site = createServer((_request, response) => response.setHeader('content-type', 'text/html').end());
  let browser: Browser;
  /** Runs a script in a page of another origin than the gateway's. */
  let inPage: (script: string) => Promise<unknown>;

  beforeAll(async () => {
    await once(site.listen(0, '127.0.0.1'), 'listening');
    browser = await openBrowser();
    const page = browser.context.pages()[0]!;
    await page.goto(`http://127.0.0.1:${(site.address() as AddressInfo).port}/`);
    inPage = (script) => page.evaluate(script);
  });
  afterAll(async () => {
    await browser.close();
    site.close();
  });

  async function open(components: Partial<GatewayComponents> = {}) {
    const store = new MemoryStreamStore(clock);
    const { url, gateway } = await openGateway({ eventsMs: 1 }, { store, isTrustedOrigin: () => true, ...components });
    onTestFinished(() => gateway.stop());
    const createClosed = (contentType: string, text: string) =>
      store.create('a', { contentType, values: [Buffer.from(text)], isClosed: true });
    return { store, url: `${url}/streams/a`, createClosed };
  }

  it('an EventSource gets each record once, and stops at the end of a closed stream', async () => {
    const { store, url } = await open();
    const post = (body: string, headers = {}) => fetch(url, { method: 'POST', body, headers });
    await store.create('a', { contentType: 'text/plain' });
    await inPage(`
      var sources = ['-1', 'now'].map((offset) => new EventSource('${url}?live=sse&offset=' + offset));
      var texts = ['', ''];
      sources.forEach((source, at) => source.addEventListener('data', ({ data }) => (texts[at] += data)));
      var next = (type) =>
        Promise.all(sources.map((source) => new Promise((done) => source.addEventListener(type, () => done()))));
      next('control')`);
    await post('a');
    await inPage(`next('error')`);
    vi.spyOn(store, 'read').mockRejectedValueOnce(new StreamError('unavailable', 'no leader'));
    await post('b');
    await post('c', { 'stream-closed': 'true' });
    await expect.poll(() => inPage('sources.every((source) => source.readyState === source.CLOSED)')).toBe(true);
    expect(await inPage('texts')).toEqual(['abc', 'abc']);
  });

  it('an EventSource learns why it cannot continue, and then closes', async () => {
    const { store, url } = await open();
    await store.create('a', { contentType: 'text/plain' });
    await inPage(`
      var source = new EventSource('${url}?live=sse&offset=-1');
      var reasons = [];
      source.onerror = ({ data }) => data && reasons.push(JSON.parse(data));
      new Promise((done) => source.addEventListener('control', () => done()))`);
    vi.spyOn(store, 'read').mockRejectedValue(new StreamError('trimmed', 'the log went back'));
    await expect.poll(() => inPage('source.readyState === source.CLOSED')).toBe(true);
    expect(await inPage('reasons')).toEqual([{ status: 410, reason: 'the log went back' }]);
  });

  it('the cache does not answer for another token, or for one that has lost its permission', async () => {
    let allowed = 'Bearer ann';
    const { url, createClosed } = await open({
      authorize: ({ headers }) => ({ subject: 'ann', may: () => headers.authorization === allowed, done: () => {} }),
    });
    await createClosed('text/plain', 'secret');
    const statusOf = (init: object) =>
      inPage(
        `fetch('${url}', ${JSON.stringify(init)}).then((response) => response.text().then(() => response.status))`,
      );
    const ann = { headers: { authorization: 'Bearer ann' } };
    for (const other of [{ headers: { authorization: 'Bearer bob' } }, {}, { cache: 'force-cache' }]) {
      expect([await statusOf(ann), await statusOf(other)]).toEqual([200, 401]);
    }
    expect(await statusOf(ann)).toBe(200);
    allowed = '';
    expect(await statusOf(ann)).toBe(401);
  });

  it.each(['public', 'private'])('the cache does not answer for a %s stream that was created again', async (scope) => {
    const { url, createClosed } = await open({ isPublic: () => scope === 'public' });
    for (const text of ['old', 'new']) {
      await createClosed('text/plain', text);
      expect(await inPage(`fetch('${url}').then((response) => response.text())`)).toBe(text);
      await fetch(url, { method: 'DELETE' });
    }
  });

  it.each([
    ['script', {}, 'error', 'text/javascript', '1'],
    ['script', { type: 'module' }, 'error', 'text/javascript', '1'],
    ['link', { rel: 'stylesheet' }, 'error', 'text/css', 'p {}'],
    ['img', {}, 'load', 'image/svg+xml', '<svg xmlns="http://www.w3.org/2000/svg"/>'],
  ])('a stream in <%s> with %o ends with the event %s', async (tag, properties, event, type, text) => {
    const { url, createClosed } = await open();
    await createClosed(type, text);
    const ended = inPage(`new Promise((done) => {
      const element = Object.assign(document.createElement('${tag}'), ${JSON.stringify({ ...properties, src: url, href: url })});
      element.onload = element.onerror = ({ type }) => done(type);
      document.body.append(element);
    })`);
    expect(await ended).toBe(event);
  });
});
