import { existsSync, readFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { createRequire } from 'node:module';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type Browser, chromium, type Page } from 'playwright-core';

/** Path of Debian's package. */
const executablePath = '/usr/bin/chromium';

/** Why there is no browser; `undefined` if there is one. */
export const whyNoBrowser: string | undefined = existsSync(executablePath)
  ? undefined
  : `${executablePath} is missing: install Debian's package chromium`;

const client = dirname(createRequire(import.meta.url).resolve('@durable-streams/client/package.json'));

/** The scripts of the page, by path. */
const scripts: Readonly<Record<string, string>> = {
  '/client.js': join(client, 'dist/index.js'),
  '/follow.js': fileURLToPath(new URL('../../examples/durable-streams.mjs', import.meta.url)),
};

const html = `<!doctype html>
<title>Follows a stream</title>
<script type="importmap">{ "imports": { "@durable-streams/client": "/client.js" } }</script>
<script type="module">
  import { follow } from '/follow.js';
  globalThis.received = [];
  const url = new URLSearchParams(location.search).get('stream');
  await follow({ url }, (values) => received.push(...values));
</script>`;

/** A page in a browser that follows a JSON stream with `@durable-streams/client`. */
export class BrowserPage {
  readonly #server: Server;
  readonly #browser: Browser;
  readonly #page: Page;

  private constructor(server: Server, browser: Browser, page: Page) {
    this.#server = server;
    this.#browser = browser;
    this.#page = page;
  }

  /** @param stream URL of the stream, which must allow pages from this machine */
  static async open(stream: string): Promise<BrowserPage> {
    const server = createServer(({ url = '/' }, response) => {
      const script = scripts[url];
      if (script === undefined) response.setHeader('content-type', 'text/html').end(html);
      else response.setHeader('content-type', 'text/javascript').end(readFileSync(script));
    });
    await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
    const browser = await chromium.launch({ executablePath });
    const page = await browser.newPage();
    // Playwright's own limit of 30 s is too short for a busy machine.
    page.setDefaultTimeout(120_000);
    const { port } = server.address() as AddressInfo;
    await page.goto(`http://127.0.0.1:${port}/?stream=${encodeURIComponent(stream)}`);
    return new BrowserPage(server, browser, page);
  }

  /** All values that the page has received. */
  async received(): Promise<readonly string[]> {
    return await this.#page.evaluate(() => (globalThis as unknown as { received?: string[] }).received ?? []);
  }

  async close(): Promise<void> {
    await this.#browser.close();
    this.#server.close();
    this.#server.closeAllConnections();
  }
}
