import { existsSync, readFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type Browser, chromium, type Page } from 'playwright-core';

/** Path of Debian's package. */
const executablePath = '/usr/bin/chromium';

/** Why there is no browser; `undefined` if there is one. */
export const whyNoBrowser: string | undefined = existsSync(executablePath)
  ? undefined
  : `${executablePath} is missing: install Debian's package chromium`;

/** The module `commitlog/browser`. */
const script = new URL('../../../../dist/lib/browser.js', import.meta.url);

const html = `<!doctype html>
<title>Follows a stream</title>
<script type="module">
  import { follow } from '/follow.js';
  globalThis.received = [];
  const url = new URLSearchParams(location.search).get('stream');
  await follow({ url }, (values) => received.push(...values));
</script>`;

/** A page in a browser that follows a JSON stream. */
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
      if (url !== '/follow.js') response.setHeader('content-type', 'text/html').end(html);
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
