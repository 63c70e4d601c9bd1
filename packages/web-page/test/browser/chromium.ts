import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type BrowserContext, chromium, type Page } from 'playwright-core';

/** Path of Debian's package. */
const executablePath = '/usr/bin/chromium';

/** Why the browser tests are skipped; null if there is a browser. */
export const whyNoBrowser: string | null = existsSync(executablePath)
  ? null
  : `no ${executablePath} here: install Debian's package chromium`;

/**
 * Playwright's own limits are too short for a busy machine. There, the first start of the browser
 * and its first page take more than a minute each.
 */
const waitMsMax = 240_000;

export interface Browser {
  readonly context: BrowserContext;
  close(): Promise<void>;
}

/** Starts a browser with an empty profile. */
export async function openBrowser(): Promise<Browser> {
  const profile = mkdtempSync(join(tmpdir(), 'commitlog-chromium-'));
  const flags = ['no-sandbox', 'disable-gpu', 'disable-quic', 'no-first-run', 'disable-background-networking'];
  const context = await chromium.launchPersistentContext(profile, {
    executablePath,
    headless: true,
    // Test clusters have a CA of their own.
    ignoreHTTPSErrors: true,
    timeout: waitMsMax,
    viewport: { width: 1440, height: 820 },
    args: [...flags, 'disable-component-update', 'disable-sync'].map((flag) => `--${flag}`),
  });
  context.setDefaultTimeout(waitMsMax);
  const close = async (): Promise<void> => {
    await context.close();
    rmSync(profile, { recursive: true, force: true });
  };
  return { context, close };
}

/** Errors and requests of a page. */
export interface Heard {
  readonly errors: string[];
  readonly requests: string[];
}

export function listen(page: Page): Heard {
  const heard: Heard = { errors: [], requests: [] };
  page.on('console', (message) => {
    if (message.type() === 'error' || message.type() === 'warning') heard.errors.push(message.text());
  });
  page.on('pageerror', (error) => heard.errors.push(error.message));
  page.on('request', (request) => heard.requests.push(request.url()));
  return heard;
}
