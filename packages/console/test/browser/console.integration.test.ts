import { readFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { fileURLToPath } from 'node:url';
import { type Browser, listen, openBrowser, whyNoBrowser } from '@commitlog/web-page/test/browser/chromium.js';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import type {
  ActionResults,
  GroupAnswer,
  GroupsAnswer,
  LogAnswer,
  LogsAnswer,
  NodesAnswer,
  ScheduleAnswer,
  ShownLog,
  ShownRecord,
  TransactionsAnswer,
} from '../../src/index.js';
import { consolePage } from '../../src/index.js';

if (whyNoBrowser !== null) console.warn(`The console is not tested in a browser: ${whyNoBrowser}`);

/** Folder for screenshots. */
const kept = fileURLToPath(new URL('../../.results/', import.meta.url));
const markup = '<img src="x" onerror="document.title=1">';
const timeMs = Date.parse('2026-01-31T12:00:00');
const pageLogs = 50;
const sentence = 'All 3 voters are up: appends go on if one of them fails.';

async function picture(page: Page, name: string): Promise<void> {
  await page.setViewportSize({ width: 1000, height: 560 });
  await page.screenshot({ path: `${kept}${name}.png` });
}

/** A server with 10,000 logs, one of which has records, for visitors with the token `secret`. */
class ManyLogs {
  readonly records: ShownRecord[] = [];
  /** What visitors have changed: the requests after `console/`. */
  readonly actions: string[] = [];
  isWell = true;
  /** Whether a node with the log answers, so that its offsets and size are known. */
  isReached = true;
  readonly #server: Server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url!, 'http://localhost');
    const { html, headers } = consolePage();
    if (pathname === '/console')
      return void response.writeHead(200, { ...headers, 'content-type': 'text/html' }).end(html);
    if (request.headers.authorization !== 'Bearer secret') {
      const nothing = { logs: [], next: '', mayCreate: false } satisfies LogsAnswer;
      if (pathname === '/console/logs') return void response.end(JSON.stringify(nothing));
      return void response.writeHead(401).end('a token is needed\n');
    }
    if (request.method === 'POST') this.actions.push(decodeURIComponent(request.url!.replace('/console/', '')));
    response.end(JSON.stringify(this.#answer(pathname, searchParams)));
  });

  async start(): Promise<string> {
    await new Promise<void>((resolve) => void this.#server.listen(0, '127.0.0.1', resolve));
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/console`;
  }

  stop(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  append(text: string, key?: string): void {
    const bytes = (value: string) => ({ text: value, bytes: value.length, isCut: false });
    const record = { offset: this.records.length, timeMs, value: bytes(text), headers: [] };
    this.records.push(key === undefined ? record : { ...record, key: bytes(key) });
  }

  #answer(path: string, parameters: URLSearchParams): object {
    const end = this.records.length;
    if (path === '/console/nodes') {
      const nodes = ['n1', 'n2', 'n3'].map((id, at) => {
        const node = { id, address: `10.0.0.${at + 1}:7654`, role: 'voter', health: 'alive' } as const;
        const disk = { usedBytes: 2 ** 30, freeBytes: 3 * 2 ** 30 };
        return {
          ...node,
          disk,
          replicas: 12,
          leaders: 4,
          isLeader: at === 0,
          isDiskFull: false,
          isDataLost: !this.isWell && at === 2,
          isOutOfSync: !this.isWell && at > 0,
        };
      });
      const timeline = 'http://127.0.0.1:7655/timeline';
      const atRisk = { logs: this.isWell ? [] : ['chat/42'], count: this.isWell ? 0 : 8 };
      return { sentence, isWell: this.isWell, nodes, atRisk, timeline } satisfies NodesAnswer;
    }
    if (path === '/console/groups') {
      return { groups: [{ name: 'mailer', members: 1, logs: 1, lag: 7 }], next: '' } satisfies GroupsAnswer;
    }
    if (path === '/console/transactions') {
      const shared = { subject: 'shop', ageMs: 61_500, deadlineMs: timeMs, logs: ['chat/42'], logCount: 7 };
      const transactions = [
        { ...shared, id: markup, state: 'open', isAdmin: true },
        { ...shared, id: 'decided', state: 'committing', isAdmin: true },
        { ...shared, id: 'foreign', state: 'open', isAdmin: false },
      ];
      return { transactions, next: '' } satisfies TransactionsAnswer;
    }
    if (path === '/console/group') {
      const deadLetters = { log: 'chat/42.dead', count: 3 };
      const logs = [{ log: 'chat/42', host: 'worker-3', cursor: 1, lag: 7, deadLetters }];
      const members = [{ host: 'worker-3', subject: 'shop', logs: 1 }];
      return { name: 'mailer', members, logs, next: '', isAdmin: true } satisfies GroupAnswer;
    }
    if (path === '/console/log') {
      const limits = { replicas: 3, nodes: ['n1', 'n2', 'n3'], retention: '30d' };
      const settings = { ...limits, logId: 'a1', isFixed: false, contentType: 'application/json' };
      const groups = [{ name: 'mailer', lag: 7 }];
      const state = this.isReached && { start: 0, end, bytes: end * 256 };
      return {
        name: 'chat/42',
        ...state,
        groups,
        settings,
        logId: 'a1',
        canSchedule: true,
        mayAppend: true,
        mayRead: true,
        ...this.#risk,
      } satisfies LogAnswer;
    }
    if (path === '/console/schedule') return { entries: [], next: '', pending: 0 } satisfies ScheduleAnswer;
    if (path === '/console/trim-log') return { start: 1 } satisfies ActionResults['trim-log'];
    if (path === '/console/replay-group') {
      const isFirst = parameters.get('after') === '';
      return { replayed: 3, ...(isFirst && { next: 'chat/42' }) } satisfies ActionResults['replay-group'];
    }
    if (path === '/console/reset-group') {
      return { logs: [{ log: 'chat/42', from: 1, to: 0 }] } satisfies ActionResults['reset-group'];
    }
    if (path === '/console/logs') return this.#logsOf(parameters.get('contains')!, parameters.get('after')!);
    const from = Number(parameters.get('offset') ?? 0) || 0;
    return { records: this.records.slice(from), next: end, end };
  }

  get #risk(): Pick<ShownLog, 'risk'> {
    return this.isWell ? {} : { risk: 'stopped' };
  }

  #logsOf(text: string, after: string): LogsAnswer {
    const conversations = ['chat/41', 'chat/42', 'chat/43'];
    const sensors = Array.from({ length: 9_997 }, (_, at) => `sensors/${String(at).padStart(4, '0')}`);
    const found = [...conversations, ...sensors].filter((name) => name.includes(text) && name > after);
    const logs = found.slice(0, pageLogs).map((name, at): ShownLog => {
      // The other logs grow.
      const end = name === 'chat/42' ? this.records.length : 1200 + at * 371 + Math.round(performance.now() / 100);
      const lag = name === 'chat/42' ? { lag: 7 } : {};
      const risk = name === 'chat/42' ? this.#risk : {};
      return { name, start: 0, end, bytes: end * 256, lastAppendMs: timeMs - at * 1700, ...lag, ...risk };
    });
    return { logs, next: found.length > pageLogs ? logs.at(-1)!.name : '', mayCreate: true };
  }
}

describe.skipIf(whyNoBrowser !== null)('the console, in Chromium', () => {
  const log = new ManyLogs();
  let browser: Browser;
  let url: string;
  beforeAll(async () => {
    [browser, url] = await Promise.all([openBrowser(), log.start()]);
    log.append('{"text":"hello","to":["bob"]}', 'alice');
    log.append(markup, 'bob');
  });
  afterAll(async () => {
    await browser?.close();
    log.stop();
  });

  /** Opens the console, and enters the token with the keyboard. */
  async function open(): Promise<Page> {
    const page = await browser.context.newPage();
    await page.goto(url);
    await page.getByRole('alert').getByText('Enter a token to see the logs.').waitFor();
    await page.keyboard.type('secret');
    await page.keyboard.press('Enter');
    await page.getByRole('link', { name: 'chat/42' }).waitFor();
    return page;
  }

  async function enterToken(page: Page, token: string): Promise<void> {
    await page.getByRole('button', { name: 'Enter a token' }).click();
    await page.getByLabel('Token', { exact: true }).fill(token);
    await page.keyboard.press('Enter');
  }

  test('shows the records of a log as text, and new ones as they come', async () => {
    const page = await open();
    const { errors } = listen(page);
    await page.getByRole('link', { name: 'chat/42' }).press('Enter');
    const records = page.locator('.records li');
    await records.nth(1).waitFor();
    expect(await records.nth(1).textContent()).toContain(markup);
    expect(await page.title()).toBe('chat/42 · Commitlog');
    log.append('later');
    await records.getByText('later').waitFor();
    await records.first().locator('summary').press('Enter');
    await page.getByText('commitlog consume --log chat/42 --from 0 --limit 1').waitFor();
    await records.first().getByRole('definition').getByText('2026-01-31 12:00:00').waitFor();
    expect(await records.first().locator('pre').textContent()).toContain('{\n  "text": "hello",\n');
    await picture(page, 'console-records');
    expect(errors).toEqual([]);
    await page.close();
  });

  test('finds one of 10,000 logs with the keyboard', async () => {
    const page = await open();
    const links = page.locator('tbody a');
    expect(await links.count()).toBe(pageLogs);
    // The rate is known when the page has asked again.
    await page.locator('tbody tr:first-child td:nth-child(4)').getByText(/\d/).waitFor();
    await page
      .getByRole('img', { name: /Highest lag in the last \d+ s: 7/ })
      .locator('polygon')
      .waitFor();
    await picture(page, 'console-logs');
    await page.getByRole('button', { name: 'Next' }).press('Enter');
    await page.getByText('Page 2').waitFor();
    await page.getByRole('link', { name: 'sensors/0047', exact: true }).waitFor();
    await page.keyboard.press('/');
    await page.keyboard.type('9876');
    await page.getByText('Page 2').waitFor({ state: 'hidden' });
    await expect.poll(() => links.allTextContents()).toEqual(['sensors/9876']);
    await links.press('Enter');
    await page.getByRole('heading', { name: 'sensors/9876' }).waitFor();
    await page.goBack();
    await expect.poll(() => links.allTextContents()).toEqual(['sensors/9876']);
    await page.close();
  });

  test('says what the state of the cluster means, and links to the timeline', async () => {
    const page = await open();
    await page.getByRole('link', { name: 'Nodes' }).press('Enter');
    await page.getByText(sentence).waitFor();
    expect(await page.getByRole('row', { name: 'n1' }).textContent()).toMatch(/leaderalive12425 %1\.0 GiB3\.0 GiB/);
    const timeline = page.getByRole('link', { name: 'Timeline' });
    expect(await timeline.getAttribute('href')).toBe('http://127.0.0.1:7655/timeline');
    log.isWell = false;
    const token = page.getByLabel('Token', { exact: true });
    await page.getByRole('button', { name: 'Enter a token' }).click();
    await token.waitFor();
    await page.getByRole('link', { name: 'Groups' }).press('Enter');
    await token.waitFor({ state: 'hidden' });
    await page.getByRole('row', { name: 'mailer' }).waitFor();
    await page.reload();
    // On every page, if it is a problem.
    const problem = page.getByRole('alert').getByRole('link', { name: sentence });
    await problem.press('Enter');
    await page.getByRole('row', { name: 'n3' }).getByText('data lost').waitFor();
    expect(await page.getByRole('row', { name: 'n1' }).textContent()).toContain('alive');
    expect(await page.getByRole('row', { name: 'n2' }).textContent()).toContain('not in sync');
    await page.getByText('Logs at risk: chat/42 and 7 more').waitFor();
    await page.getByRole('link', { name: 'chat/42' }).press('Enter');
    await page
      .getByText('This log cannot accept appends: a majority of its replicas are down or not in sync.')
      .waitFor();
    await page.getByRole('link', { name: 'Logs' }).press('Enter');
    await page.getByRole('row', { name: 'chat/42 no quorum' }).waitFor();
    log.isWell = true;
    await page.close();
  });

  test('creates and deletes logs, says what will be lost, and names the commands', async () => {
    const page = await open();
    await page.keyboard.press('/');
    await page.keyboard.type('chat/');
    await page.getByRole('button', { name: 'New log' }).press('Enter');
    await page.getByLabel('Name', { exact: true }).fill('chat/44');
    await page.getByLabel('Partitions').fill('8');
    await page.getByLabel('Partition hash').selectOption('murmur2');
    await page.getByText('commitlog log create chat/44 --partitions 8 --hash murmur2').waitFor();
    await page.getByLabel('Partitions').fill('');
    await page.getByLabel('Retention time').fill('30d');
    await page.getByText('commitlog log create chat/44 --retention 30d').waitFor();
    await picture(page, 'console-create');
    await page.keyboard.press('Enter');
    await page.getByText('Created the log chat/44.').waitFor();
    await page.getByRole('heading', { name: 'chat/44' }).waitFor();

    await page.getByRole('button', { name: 'Delete log' }).press('Enter');
    await page.getByText('commitlog log delete chat/44').waitFor();
    await page.getByRole('button', { name: 'Delete…', exact: true }).press('Enter');
    await page.getByText('will be deleted. Groups that read it: mailer (7 records behind).').waitFor();
    // The visitor has to choose the button again.
    await page.keyboard.press('Enter');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    expect(log.actions.splice(0)).toEqual(['create-log?log=chat/44&retention=30d']);
    await page.getByRole('button', { name: 'Delete log' }).press('Enter');
    await page.getByRole('button', { name: 'Delete…', exact: true }).press('Enter');
    await page.getByRole('button', { name: 'Delete', exact: true }).click();
    await page.getByText('commitlog log undelete chat/44').waitFor();
    await page.getByRole('heading', { name: 'Logs' }).waitFor();
    expect(log.actions.splice(0)).toEqual(['delete-log?log=chat/44&log-id=a1']);
    await page.close();
  });

  test('resets the cursors of a group, and replays its dead letters', async () => {
    const page = await open();
    await page.goto(`${url}#/group/mailer`);
    await page.getByRole('button', { name: 'Reset cursors' }).click();
    await page.getByText('commitlog group reset mailer --to start').waitFor();
    await page.getByRole('button', { name: 'Reset…' }).click();
    await page.getByText('Cursors will be reset: chat/42 from 1 to 0.').waitFor();
    await page.getByRole('button', { name: 'Reset', exact: true }).click();
    await page.getByText('Reset the cursors of mailer in 1 log.').waitFor();
    await page.getByRole('button', { name: 'Replay dead letters' }).click();
    await page.getByRole('button', { name: 'Replay…' }).click();
    await page.getByRole('button', { name: 'Replay', exact: true }).click();
    await page.getByText('Replayed 6 dead letters.').waitFor();
    const moved = ['reset-group?group=mailer&to=start&dry-run=true', 'reset-group?group=mailer&to=start'];
    const replayed = ['replay-group?group=mailer&after=', 'replay-group?group=mailer&after=chat/42'];
    expect(log.actions.splice(0)).toEqual([...moved, ...replayed]);
    await page.close();
  });

  /** Starts a replay whose requests get these answers. A string is an error. */
  async function replayWith(...answers: (ActionResults['replay-group'] | string)[]): Promise<Page> {
    const page = await open();
    onTestFinished(() => page.close());
    await page.route('**/console/replay-group?*', (route) => {
      const answer = answers.shift();
      return route.fulfill(typeof answer === 'string' ? { status: 400, body: answer } : { json: answer });
    });
    await page.goto(`${url}#/group/mailer`);
    await page.getByRole('button', { name: 'Replay dead letters' }).click();
    await page.getByRole('button', { name: 'Replay…' }).click();
    await page.getByRole('button', { name: 'Replay', exact: true }).click();
    return page;
  }

  test('shows waiting jobs as text, and retries and skips one', async () => {
    const page = await open();
    onTestFinished(() => page.close());
    const job = { log: 'orders', attempts: 4, dueAtMs: timeMs, isPostponed: false, isSkipped: false };
    const keyOf = (text: string) => ({ text, bytes: text.length, isCut: false });
    const jobs = [
      { ...job, offset: 1017, key: keyOf('customer-7'), error: 'Error: the card was declined' },
      { ...job, offset: 1020, key: keyOf(markup), error: `${markup}\u202e${'x'.repeat(200)}`, isSkipped: true },
    ];
    const hosts = ['worker-1:4711', 'worker-2:4711'];
    const logs = [{ log: 'orders', hosts, cursor: 1017, lag: 2163, unfinished: 7 }];
    const members = hosts.map((host) => ({ host, subject: 'shop', logs: 1 }));
    await answer(page, 'group', {
      name: 'billing',
      members,
      logs,
      jobs,
      hasMoreJobs: true,
      next: '',
      isAdmin: true,
    } satisfies GroupAnswer);
    await answer(page, 'reset-group', { logs: [{ log: 'orders', from: 1017, to: 1018, repeated: 2156 }] });
    await page.goto(`${url}#/group/billing`);
    await page.getByText('commitlog group jobs billing').waitFor();
    expect((await page.locator('tbody tr').allInnerTexts())[0]).toMatch(/worker-1.*worker-2.*1,017\s+7\s+2,163/s);
    expect(await page.locator('.group-jobs tbody tr').last().textContent()).toContain(`${markup}\\u{202e}`);
    await page.screenshot({ path: `${kept}console-waiting-jobs.png`, fullPage: true });

    const submit = page.locator('dialog [type=submit]');
    await page.getByRole('button', { name: 'Retry now' }).click();
    await submit.click();
    await page.getByText('is due now.').waitFor();
    await page.getByRole('button', { name: 'Skip' }).click();
    await page.getByText('commitlog group skip billing --log orders --offset 1017').waitFor();
    await submit.click();
    await page.getByText('The job will become a dead letter').waitFor();
    await submit.click();
    await page.getByText('A worker will move the job').waitFor();
    expect(log.actions.splice(0)).toEqual(
      ['retry', 'skip'].map((verb) => `${verb}-job?group=billing&log=orders&offset=1017`),
    );
    await page.getByRole('button', { name: 'Reset cursors' }).click();
    await submit.click();
    await page.getByText('2,156 finished jobs will run again. To get past one waiting job').waitFor();
  });

  test('shows why a failing group waits, and its errors as text', async () => {
    const page = await open();
    const failure = { offset: 17, attempts: 4, timeMs, isDeadLetter: false };
    const retryAtMs = timeMs + 8000;
    const statuses = [
      {
        lastFailure: { ...failure, error: 'ReferenceError: valeu is not defined', retryAtMs },
        wait: { explanation: 'a failed record is not due for its next attempt yet', untilMs: retryAtMs },
        progress: { front: 1250, waitingLanes: 3 },
      },
      {
        lastFailure: { ...failure, error: `${markup}\u202e${'x'.repeat(200)}`, isDeadLetter: true },
        deadLetters: { log: 'orders/1.dead', count: 1 },
      },
      {},
    ];
    const logs = statuses.map((status, at) => ({
      log: `orders/${at}`,
      partitionOf: 'orders',
      host: 'worker-3',
      cursor: 17,
      lag: 1233,
      ...status,
    }));
    const members = [{ host: 'worker-3', subject: 'shop', logs: 3 }];
    await answer(page, 'group', { name: 'billing', members, logs, next: '', isAdmin: true } satisfies GroupAnswer);
    await page.goto(`${url}#/group/billing`);
    await page.getByRole('heading', { name: 'Failures and retries' }).waitFor();
    expect(await page.locator('.group-status tbody tr').allInnerTexts()).toEqual([
      expect.stringMatching(/valeu.*attempt 4.*Next retry: 2026-01-31 12:00:08.*not due.*1,250\s+3/s),
      expect.stringContaining(`${markup}\\u{202e}`),
    ]);
    await page.screenshot({ path: `${kept}console-failing-group.png`, fullPage: true });

    const partitions = [{ name: 'orders/1.dead', start: 0, end: 1 }];
    await answer(page, 'log', { name: 'orders.dead', lettersOf: 'orders', partitions, groups: [] } satisfies LogAnswer);
    const reads = await answer(page, 'records', {});
    await page.getByRole('link', { name: '1', exact: true }).click();
    await page.getByRole('link', { name: 'orders/1.dead' }).waitFor();
    await picture(page, 'console-dead-letters');
    expect([reads, await page.getByRole('searchbox').count()]).toEqual([[], 0]);
    await page.close();
  });

  test('warns about trimmed dead letters', async () => {
    const page = await replayWith({ replayed: 0, skipped: 2, next: 'a' }, { replayed: 0, skipped: 1 });
    expect(await page.getByText('has no dead letters').textContent()).toContain('Skipped 3 trimmed dead letters');
  });

  test('says what a failed replay has finished', async () => {
    const page = await replayWith({ replayed: 3, skipped: 1, next: 'a' }, 'the log was closed');
    const message = await page.getByText('the log was closed').textContent();
    expect(message).toContain('Replayed at least 3 dead letters. Skipped 1 trimmed dead letter,');
  });

  /** Answers the next requests of a kind. @returns their queries or bodies */
  async function answer(page: Page, what: string, ...answers: object[]): Promise<string[]> {
    const asked: string[] = [];
    await page.route(new RegExp(`/console/${what}\\?`), (route) => {
      asked.push(route.request().postData() ?? decodeURIComponent(new URL(route.request().url()).search));
      return route.fulfill({ json: answers[asked.length - 1] ?? answers.at(-1) });
    });
    return asked;
  }

  test('says which offsets the server has searched, and searches further', async () => {
    const page = await open();
    const asked = await answer(
      page,
      'search',
      { records: [{ ...log.records[0], offset: 7000 }], ranges: [{ start: 0, from: 5000, to: 9000, end: 9000 }] },
      { records: [log.records[0]], ranges: [{ start: 0, from: 0, to: 5000, end: 5000 }] },
    );
    await page.goto(`${url}#/log/chat%2F42?live=no`);
    await page.locator('.records li').nth(1).waitFor();
    await page.keyboard.type('/ALICE\n');
    await page
      .getByText('Found 1 record. Searched offsets 5,000 to 8,999. Not searched: 5,000 older records.')
      .waitFor();
    await page.getByRole('button', { name: 'Continue search' }).click();
    await page.getByText('Found 2 records. Searched offsets 0 to 8,999: the whole log.').waitFor();
    expect(await page.locator('.records .offset').allTextContents()).toEqual(['0', '7000']);
    expect(asked).toEqual(['?log=chat/42&text=ALICE', '?log=chat/42&text=ALICE&before=5000']);
    await page.close();
  });

  test('opens a partitioned log to its partitions, and shows times with their zone', async () => {
    const page = await open();
    const devTools = await browser.context.newCDPSession(page);
    await devTools.send('Emulation.setTimezoneOverride', { timezoneId: 'America/St_Johns' });
    const partitions = [0, 1].map((at) => ({
      name: `orders/${at}`,
      deadLetters: [{ log: `orders/${at}.dead`, count: 2 }],
    }));
    const logs = [{ name: 'orders', partitions, lastAppendMs: Date.parse('2026-01-31T12:00Z') }];
    await answer(page, 'logs', { logs, next: '', mayCreate: false } satisfies LogsAnswer);
    await page.getByRole('searchbox').fill('orders');
    await page.getByRole('row', { name: /orders ?2 partitions 4 2026-01-31 08:30:00 -03:30/ }).waitFor();
    await page.getByRole('button', { name: '2 partitions' }).press('Enter');
    expect(await page.getByTitle('orders/1.dead').getAttribute('href')).toBe('#/log/orders%2F1.dead');
    // The button has kept the focus.
    await page.keyboard.press('Enter');
    expect(await page.locator('tbody tr').count()).toBe(1);
    await page.close();
  });

  test('escapes control characters in records, commands and downloads', async () => {
    const page = await open();
    const value = 'a\u202eb\u009b\u{e0041}';
    const text = { text: value, bytes: 11, isCut: false };
    const record = { offset: 0, timeMs, key: text, value: text, headers: [{ name: value, value: text }] };
    await answer(page, 'records', { records: [record], next: 1, end: 1 });
    await page.goto(`${url}#/log/chat%2F42?live=no`);
    await page.locator('.records summary').click();
    expect(await page.locator('pre').textContent()).toBe('a\\u{202e}b\\x9b\\u{e0041}');
    expect(await page.locator('main').textContent()).not.toMatch(/[\p{Cc}\p{Cf}]/u);

    const appended = await answer(page, 'append-log', { log: 'chat/42', offset: 1 });
    await page.getByRole('button', { name: 'Append' }).click();
    await page.getByRole('dialog').getByLabel('Value').fill("it's\u202e");
    await page.getByText("printf %s $'it\\'s\\xe2\\x80\\xae' | commitlog produce --log chat/42").waitFor();
    await page.getByLabel('Key', { exact: true }).press('Enter');
    await page.getByText('Appended the record to chat/42 at offset 1.').waitFor();
    expect(appended).toEqual([JSON.stringify({ log: 'chat/42', value: "it's\u202e", 'log-id': 'a1' })]);

    const parts = [0, 1].map((at) => ({ records: [{ value }], ranges: [{ start: at, from: at, to: at + 1, end: 2 }] }));
    const asked = await answer(page, 'download', ...parts);
    const download = page.waitForEvent('download');
    await page.getByRole('button', { name: 'Download' }).click();
    await page.getByLabel('Maximum records').press('Enter');
    const file = readFileSync(await (await download).path(), 'utf8');
    expect(file).toBe('{"value":"a\\u202eb\\u009b\\udb40\\udc41"}\n'.repeat(2));
    expect(asked[1]).toContain('offset=1&before=2');
    await page.close();
  });

  test('lists a group that jobs hold back, and pauses it until its handlers have ended', async () => {
    const page = await open();
    onTestFinished(() => page.close());
    await answer(page, 'groups', { groups: [{ name: 'mailer', members: 1, logs: 1, failing: 2 }], next: '' });
    await page.goto(`${url}#/groups`);
    await page.getByText(/Held back by 2 jobs.*giveUp/).waitFor();
    const asked = await answer(
      page,
      'pause-group',
      ...[true, false].map((isRunning) => ({ paused: ['*'], isRunning })),
    );
    await page.getByRole('link', { name: 'mailer' }).click();
    await page.getByRole('button', { name: 'Pause' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Pause' }).click();
    await page.getByText('mailer is paused in all logs.').waitFor();
    expect(asked).toEqual([expect.not.stringContaining('only-waits'), expect.stringContaining('only-waits=true')]);
  });

  test('deletes a group after a warning, unless it has members', async () => {
    const page = await open();
    await page.goto(`${url}#/group/mailer`);
    await page.getByRole('button', { name: 'Delete group' }).click();
    await page.getByRole('button', { name: 'Delete…' }).click();
    await page.getByText('The group has 1 worker').waitFor();
    await answer(page, 'group', {
      name: 'mailer',
      members: [],
      logs: [{ log: 'a', cursor: 1 }],
      next: '',
      isAdmin: true,
    });
    await page.getByRole('button', { name: 'Delete…' }).click();
    await page.getByText('cursors in 1 log will be permanently deleted').waitFor();
    await page.getByRole('button', { name: 'Delete', exact: true }).click();
    await page.getByText('Deleted the group mailer.').waitFor();
    expect(log.actions.splice(0)).toEqual(['delete-group?group=mailer']);
    await page.close();
  });

  test('reads from the place that was chosen while the server did not answer', async () => {
    const page = await open();
    await page.getByRole('link', { name: 'chat/42' }).click();
    await page.locator('.records li').nth(1).waitFor();
    await page.route('**/console/records?*', (route) => route.abort());
    await page.getByText('The node is not responding.').waitFor();
    await page.getByLabel('From').selectOption('offset');
    await page.getByLabel('Offset').fill('1');
    await page.getByRole('button', { name: 'Read' }).click();
    await page.unrouteAll();
    await expect.poll(() => page.locator('.records .offset').first().textContent()).toBe('1');
    await page.close();
  });

  test('reads the next page of records only when the visitor asks for it', async () => {
    const page = await open();
    const asked: number[] = [];
    await page.route('**/console/records?*', (route) => {
      const from = Number(new URL(route.request().url()).searchParams.get('offset'));
      asked.push(from);
      const records = Array.from({ length: 100 }, (_, at) => ({ ...log.records[0], offset: from + at }));
      return route.fulfill({ json: { records, next: from + 100, end: 1000 } });
    });
    await page.goto(`${url}#/log/chat%2F42?from=offset&offset=0&live=no`);
    await page.getByRole('button', { name: 'Load more' }).waitFor();
    await enterToken(page, 'secret');
    // The view has started again when it repeats this request.
    await page.waitForResponse('**/console/log?*');
    await page.waitForResponse('**/console/log?*');
    expect(asked).toEqual([0]);
    await page.getByRole('button', { name: 'Load more' }).click();
    await page.getByText('200 records').waitFor();
    await page.close();
  });

  test('offers the actions of a log only while the visitor may administer it', async () => {
    const page = await open();
    const asReader = (): Promise<unknown> =>
      page.route('**/console/log?*', (route) => route.fulfill({ json: { name: 'chat/42', bytes: 7, groups: [] } }));
    const change = page.getByRole('button', { name: 'Edit settings' });
    await asReader();
    await page.getByRole('link', { name: 'chat/42' }).click();
    await page.getByText('7 B').waitFor();
    await page.unrouteAll();
    await enterToken(page, 'secret');
    await change.waitFor();
    await asReader();
    await enterToken(page, 'secret');
    await change.waitFor({ state: 'hidden' });
    await page.close();
  });

  test('shows a monitor the settings of a log and its current lag, without records or actions', async () => {
    const page = await open();
    const settings = { replicas: 3, nodes: [], retention: '30d', isFixed: false, contentType: 'text/plain' };
    const groups = [{ name: 'mailer', lag: 7 }];
    const json: LogAnswer = { name: 'chat/42', groups, settings, hasReadOnlySettings: true };
    await page.route(/console\/log\?/, (route) => route.fulfill({ json }));
    await page.route(/console\/records\?/, (route) => route.fulfill({ status: 401, body: 'may not consume' }));
    await page.getByRole('link', { name: 'chat/42' }).click();
    await page.getByText('30d', { exact: true }).waitFor();
    groups[0]!.lag = 8;
    await page.getByText('(lag 8)').waitFor();
    expect(await page.getByRole('button', { name: /Edit settings|Delete|Download/ }).count()).toBe(0);
    expect(await page.getByText('may not consume').count()).toBe(0);
    await page.close();
  });

  test('asks again for a token that cannot be sent in a header', async () => {
    const page = await open();
    await enterToken(page, 'sec…');
    await page.getByText('Expected a token of ASCII characters').waitFor();
    await page.getByLabel('Token', { exact: true }).waitFor();
    await page.close();
  });

  test('forgets the records of a deleted log, and shows a new one from its start', async () => {
    const page = await open();
    await page.getByRole('link', { name: 'chat/42' }).click();
    const records = page.locator('.records li');
    await records.nth(1).waitFor();
    await page.route(/console\/(log|records)\?/, (route) => route.fulfill({ status: 400, body: 'there is no log' }));
    await page.getByText('there is no log').waitFor();
    expect(await records.count()).toBe(0);
    await page.getByRole('button', { name: 'Delete log' }).waitFor({ state: 'hidden' });
    await page.unrouteAll();
    await expect.poll(() => records.count()).toBe(log.records.length);
    await page.getByRole('button', { name: 'Delete log' }).waitFor();
    await page.close();
  });

  test('names the log by its id when it asks for more records', async () => {
    const page = await open();
    await page.route('**/console/records?*', (route) =>
      route.fulfill({ json: { records: [], next: 0, end: 0, logId: 'a1' } }),
    );
    const next = page.waitForRequest(/console\/records\?.*offset=0/);
    await page.getByRole('link', { name: 'chat/42' }).click();
    expect(new URL((await next).url()).searchParams.get('log-id')).toBe('a1');
    await page.close();
  });

  test.each([401, 503])('shows the facts and actions of a log whose records get %i', async (status) => {
    const page = await open();
    // A hidden tab does not retry, so the facts cannot come from a second attempt.
    await page.evaluate(() => void Object.defineProperty(document, 'hidden', { value: true }));
    // The first request for the facts is still open when the records fail.
    const asked = new Promise((resolve) => void page.route('**/console/log?*', resolve, { times: 1 }));
    await page.route('**/console/records?*', async (route) => {
      await asked;
      await route.fulfill({ status, body: 'no records' });
    });
    await page.getByRole('link', { name: 'chat/42' }).click();
    await page.getByText('no records').waitFor();
    await page.getByRole('button', { name: 'Delete log' }).waitFor();
    await page.close();
  });

  test.each(['chat/42', 'chat%2'])('takes the name %s from an address that was typed', async (name) => {
    const page = await open();
    await page.goto(`${url}#/log/${name}`);
    await page.getByRole('heading', { name, exact: true }).waitFor();
    await page.close();
  });

  test('closes a dialog when the visitor goes back', async () => {
    const page = await open();
    await page.getByRole('link', { name: 'chat/42' }).click();
    await page.getByRole('button', { name: 'Delete log' }).click();
    await page.goBack();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await page.close();
  });

  test('does not call a log empty in a warning if its nodes do not answer', async () => {
    log.isReached = false;
    onTestFinished(() => {
      log.isReached = true;
    });
    const page = await open();
    await page.getByRole('link', { name: 'chat/42' }).click();
    const warning = page.getByRole('dialog').locator('.problem');
    await page.getByRole('button', { name: 'Delete log' }).click();
    await page.getByRole('button', { name: 'Delete…', exact: true }).click();
    expect(await warning.textContent()).toMatch(/^The log and all its records will be deleted\. Its size is unknown/);
    await page.keyboard.press('Escape');
    await page.getByRole('button', { name: 'Delete old records' }).click();
    await page.keyboard.type('5\n');
    expect(await warning.textContent()).toMatch(
      /^All records before offset 5 will be.*number of these records is unknown/,
    );
    await page.getByRole('button', { name: 'Delete', exact: true }).click();
    await page.getByText('now starts at offset 1.').waitFor();
    expect(log.actions.splice(0)).toEqual(['trim-log?log=chat/42&before=5&log-id=a1']);
    await page.close();
  });

  test('warns before it sets a limit that deletes records', async () => {
    const page = await open();
    await page.getByRole('link', { name: 'chat/42' }).click();
    await page.getByRole('button', { name: 'Edit settings' }).click();
    await page.getByLabel('Retention time').fill('');
    await page.getByLabel('Archive records after').fill('2d');
    await page.keyboard.press('Enter');
    await page.getByText('Saved the settings of chat/42.').waitFor();
    expect(log.actions.splice(0)).toEqual(['change-log?log=chat/42&retention=unlimited&archive-after=2d&log-id=a1']);
    await page.getByRole('button', { name: 'Edit settings' }).click();
    await page.getByLabel('Retention time').fill('30s');
    await page.getByLabel('Retention size').fill('1GiB');
    await page.keyboard.press('Enter');
    await page
      .getByText(/older than 30s will be permanently deleted.*beyond 1GiB will be permanently deleted/)
      .waitFor();
    expect(log.actions).toEqual([]);
    await page.getByRole('dialog').getByRole('button', { name: 'Save', exact: true }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    expect(log.actions.splice(0)).toEqual(['change-log?log=chat/42&retention=30s&max-bytes=1GiB&log-id=a1']);
    await page.close();
  });

  test('says that a search has found nothing', async () => {
    const page = await open();
    await page.getByRole('searchbox').fill('missing');
    await page.getByText('No name matches the search.').waitFor();
    await page.route('**/console/groups?*', (route) => route.fulfill({ json: { groups: [], next: '' } }));
    await page.getByRole('link', { name: 'Groups' }).click();
    await page.getByText('There are no groups that you have access to.').waitFor();
    await page.getByRole('searchbox').fill('missing');
    await page.getByText('No name matches the search.').waitFor();
    await page.close();
  });

  test('marks a tombstone, and shows the last compaction of its log', async () => {
    const page = await open();
    const bytes = (text: string) => ({ text, bytes: text.length, isCut: false });
    const record = { offset: 8, timeMs, key: bytes(markup), value: bytes(''), headers: [], isTombstone: true };
    const last = { timeMs, recordsBefore: 9, recordsAfter: 1, bytesBefore: 900, bytesAfter: 100 };
    const answer: LogAnswer = {
      ...{ name: 'chat/42', start: 0, end: 9, isCompacted: true, groups: [] },
      settings: { isFixed: false, replicas: 1, nodes: ['n1'], contentType: 'text/plain' },
      compaction: { isKnown: true, isRunning: false, last },
    };
    await page.route('**/console/records?*', (route) =>
      route.fulfill({ json: { records: [record], next: 9, end: 9 } }),
    );
    await page.route('**/console/log?*', (route) => route.fulfill({ json: answer }));
    await page.goto(`${url}#/log/chat%2F42?live=no`);
    await page.getByText('kept 1 of 9 records, 100 B of 900 B').waitFor();
    expect(await page.locator('.figures').textContent()).toContain('≤ 9');
    expect(await page.locator('.records summary').textContent()).toContain(`${markup}tombstone`);
    await picture(page, 'console-compacted');
    await page.close();
  });

  test('filters by JSON fields, below headings for the columns that the records have', async () => {
    const page = await open();
    const found = { records: [log.records[0]], ranges: [{ start: 0, from: 0, to: 2, end: 2 }] };
    await page.route('**/console/search?*', (route) => {
      const isValid = new URL(route.request().url()).searchParams.get('fields') === 'text = hello';
      return route.fulfill(isValid ? { json: found } : { status: 400, body: 'fields: expected conditions' });
    });
    await page.goto(`${url}#/log/chat%2F42?live=no&fields=text`);
    await page.getByText('JSON fields: expected conditions').waitFor();
    await page.getByLabel('JSON fields').fill('text = hello');
    await page.keyboard.press('Enter');
    await page.getByText('Found 1 record.').waitFor();
    expect(await page.locator('.headings :visible').allTextContents()).toEqual(['Offset', 'Time', 'Key', 'Value']);
    const leftOf = async (selector: string) => (await page.locator(selector).boundingBox())!.x;
    expect(await leftOf('.headings .content')).toBe(await leftOf('.records .value'));
    await page.close();
  });

  test('replaces the current values, and removes them when the server fails', async () => {
    const page = await open();
    let records = log.records.slice(0, 2);
    await page.route('**/console/values?*', (route) =>
      route.fulfill(
        records.length > 0 ? { json: { records, hasMore: true, unread: 0 } } : { status: 503, body: 'no leader' },
      ),
    );
    await page.goto(`${url}#/log/chat%2F42?show=values`);
    await page.getByText(markup).click();
    records = records.slice(1);
    await page.getByRole('button', { name: 'Load more' }).click();
    await page.getByText('1 key, most recently updated first.').waitFor();
    expect(await page.locator('.records .key').allTextContents()).toEqual(['bob']);
    expect(await page.locator('.records pre').isVisible()).toBe(true);
    records = [];
    await page.getByText('no leader').waitFor();
    expect(await page.locator('.records li').count()).toBe(0);
    await page.close();
  });

  test('warns about readers before it turns on compaction', async () => {
    const page = await open();
    await page.getByRole('link', { name: 'chat/42' }).click();
    await page.getByRole('button', { name: 'Enable compaction' }).click();
    await page.getByRole('button', { name: 'Enable…' }).click();
    await page.getByText(/compacted log rejects.*retention limits of this log/s).waitFor();
    expect(log.actions).toEqual([]);
    await page.getByRole('button', { name: 'Enable', exact: true }).click();
    await page.getByText('Enabled compaction').waitFor();
    expect(log.actions.splice(0)).toEqual([
      'change-log?log=chat/42&compact=true&retention=unlimited&max-bytes=unlimited&log-id=a1',
    ]);
    await page.close();
  });

  test('adds partitions after a warning, and gives up the order only by choice', async () => {
    const page = await open();
    const settings = { logId: 'a1', isFixed: false, replicas: 1, nodes: [], contentType: 'text/plain' };
    const answer: LogAnswer = { name: 'o', groups: [], partitions: [{ name: 'o/0' }, { name: 'o/1' }], settings };
    await page.route('**/console/log?*', (route) => route.fulfill({ json: answer }));
    await page.goto(`${url}#/log/o`);
    await page.getByRole('button', { name: 'Add partitions' }).click();
    const choice = page.getByLabel('Give up per-key ordering');
    expect(await choice.isVisible()).toBe(false);
    await page.getByLabel('Partitions (now 2)').fill('3');
    await page.keyboard.press('Enter');
    await page.getByText('Enter a multiple, or check the box.').waitFor();
    await choice.check();
    expect(await page.locator('dialog code').textContent()).toBe('commitlog log change o --partitions 3 --unordered');
    await page.getByRole('button', { name: 'Add…' }).click();
    await page.getByText(/not a multiple of 2.*do not cover the new ones/s).waitFor();
    expect(log.actions.splice(0)).toEqual(['grow-log?log=o&partitions=3&unordered=true&dry-run=true&log-id=a1']);
    await page.getByRole('button', { name: 'Add', exact: true }).click();
    await page.getByText('now has 3 partitions').waitFor();
    expect(log.actions.splice(0)).toEqual(['grow-log?log=o&partitions=3&unordered=true&log-id=a1']);
    await page.close();
  });

  test('shows all of the newest records if large gaps are between them', async () => {
    const page = await open();
    const value = { text: 'large', bytes: 5, isCut: false };
    await page.route('**/console/records?*', (route) => {
      const parameters = new URL(route.request().url()).searchParams;
      const first = Number(parameters.get('offset') ?? 0);
      // One record fills a response. With `last`, the server begins at the first one again.
      const offset = parameters.has('last') ? 0 : 5000;
      const records = offset >= first ? [{ offset, timeMs, value, headers: [] }] : [];
      return route.fulfill({ json: { records, next: Math.max(offset + 1, first), end: 5001 } });
    });
    await page.goto(`${url}#/log/chat%2F42`);
    await page.getByText('2 records; end offset 5,001').waitFor();
    expect(await page.locator('.records .offset').allTextContents()).toEqual(['0', '5000']);
    await page.close();
  });

  test('lists transactions, and offers an administrator to abort an open one', async () => {
    const page = await open();
    await page.getByRole('link', { name: 'Transactions' }).click();
    const row = page.getByRole('row').filter({ hasText: markup });
    expect(await row.textContent()).toMatch(/shopopen61 s2026-01-31.*chat\/42 and 6 more/);
    expect(await page.getByRole('button', { name: 'Abort' }).count()).toBe(1);
    await row.getByRole('button', { name: 'Abort' }).click();
    await page.getByRole('dialog').getByText('commitlog transaction abort').waitFor();
    await page.getByRole('dialog').getByRole('button', { name: 'Abort…' }).click();
    await page.getByRole('dialog').getByText('Its records stay hidden').waitFor();
    await page.getByRole('dialog').getByRole('button', { name: 'Abort' }).click();
    await page.getByRole('status').getByText('Aborted the transaction').waitFor();
    expect(log.actions.pop()!.replaceAll('+', ' ')).toBe(`abort-transaction?transaction=${markup}`);
    await page.close();
  });

  test('lists a schedule, and says what is lost before it replaces or cancels an entry', async () => {
    const page = await open();
    const { errors } = listen(page);
    const bytes = (text: string) => ({ text, bytes: text.length, isCut: false });
    const entries = [
      { id: markup, dueMs: timeMs, key: bytes('ada'), value: bytes('call') },
      {
        id: 'nightly',
        dueMs: timeMs,
        cron: '0 3 * * *',
        timeZone: 'Europe/Oslo',
        key: bytes('k'),
        value: bytes('run'),
      },
    ];
    await page.route('**/console/schedule?*', (route) => {
      const { id, after } = Object.fromEntries(new URL(route.request().url()).searchParams);
      const wanted = id ? entries.filter((entry) => entry.id === id) : [entries[after ? 1 : 0]!];
      const json = { entries: wanted, next: id || after ? '' : '1_1', pending: 2, problem: 'the disk is full' };
      return route.fulfill({ json: json satisfies ScheduleAnswer });
    });
    await page.route('**/console/schedule-log?*', (route) => route.fulfill({ json: { id: 'nightly', dueMs: timeMs } }));
    await page.getByRole('link', { name: 'chat/42' }).click();
    await page.getByRole('link', { name: 'Schedule' }).click();
    await page.getByRole('rowheader', { name: markup }).waitFor();
    expect(await page.locator('.schedule').textContent()).toMatch(
      /2 pending entries.*the disk is full.*2026-01-31 12:00.*adacall/,
    );
    await page.getByRole('button', { name: 'Next' }).click();
    await page.getByRole('cell', { name: '0 3 * * * (Europe/Oslo)' }).waitFor();
    await page.getByLabel('Exact id').fill(markup);
    await page.getByRole('rowheader', { name: markup }).waitFor();
    await page.getByLabel('Exact id').fill('nightly');
    await page.reload();
    await page.getByRole('rowheader', { name: 'nightly' }).waitFor();

    const dialog = page.getByRole('dialog');
    await page.getByRole('button', { name: 'Schedule a record' }).click();
    await dialog.getByLabel('Id', { exact: true }).fill('nightly');
    await dialog.getByLabel('Wait', { exact: true }).fill('24h');
    await dialog.getByLabel('Value').fill('-1');
    await dialog.getByText('commitlog schedule set --log chat/42 --id nightly --after 24h -- -1').waitFor();
    await dialog.getByRole('button', { name: 'Schedule…' }).click();
    await dialog.getByText('This replaces the cron 0 3 * * * (Europe/Oslo) and all its future records').waitFor();
    const sent = page.waitForRequest('**/console/schedule-log?*');
    await dialog.getByRole('button', { name: 'Schedule', exact: true }).click();
    expect((await sent).postDataJSON()).toEqual({
      log: 'chat/42',
      'log-id': 'a1',
      id: 'nightly',
      after: '24h',
      value: '-1',
    });
    await page.getByText('Scheduled nightly for 2026-01-31').waitFor();

    const before = log.actions.length;
    await page.getByRole('button', { name: 'Cancel entry' }).click();
    await dialog.getByRole('button', { name: 'Cancel the entry…' }).click();
    await dialog.getByText('with the value "run". That cannot be undone.').waitFor();
    expect(log.actions).toHaveLength(before);
    await dialog.getByRole('button', { name: 'Cancel the entry', exact: true }).click();
    await page.getByText('Cancelled nightly.').waitFor();
    expect(log.actions.pop()).toBe('unschedule-log?log=chat/42&id=nightly&log-id=a1');
    expect(errors).toEqual([]);
    await page.close();
  });

  test('fits long keys, header names and messages on a phone', async () => {
    const page = await open();
    await page.setViewportSize({ width: 360, height: 700 });
    const long = 'x'.repeat(100);
    const text = { text: long, bytes: long.length, isCut: false };
    const record = { offset: 0, timeMs, key: text, value: text, headers: [{ name: long, value: text }] };
    await page.route('**/console/records?*', (route) =>
      route.fulfill({ json: { records: [record], next: 1, end: 1 } }),
    );
    await page.goto(`${url}#/log/chat%2F42?live=no`);
    await page.locator('.records summary').click();
    await page.locator('.records dl').waitFor();
    const overflowOf = (selector: string): Promise<number> =>
      page.locator(selector).evaluate((box) => box.scrollWidth - box.clientWidth);
    expect(await overflowOf('.records')).toBe(0);
    await page.route('**/console/log?*', (route) => route.fulfill({ status: 400, body: `no log ${long}` }));
    await page.getByText('no log').waitFor();
    expect(await overflowOf('html')).toBe(0);
    await page.close();
  });

  test('fits a phone, and has a dark mode', async () => {
    const page = await open();
    const colors = (): Promise<string> =>
      page.evaluate(() => getComputedStyle(document.documentElement).backgroundColor);
    expect(await colors()).toBe('rgb(255, 255, 255)');
    await page.emulateMedia({ colorScheme: 'dark' });
    expect(await colors()).not.toBe('rgb(255, 255, 255)');
    await page.setViewportSize({ width: 360, height: 700 });
    for (const place of ['#/', '#/log/chat%2F42', '#/groups', '#/group/mailer', '#/transactions', '#/nodes']) {
      await page.goto(`${url}${place}`);
      await page.locator('td, .records li').first().waitFor();
      const overflow = (): number => document.documentElement.scrollWidth - document.documentElement.clientWidth;
      expect(await page.evaluate(overflow)).toBe(0);
      await page.screenshot({ path: `${kept}console-phone${place.length}.png` });
    }
    await page.goto(`${url}#/`);
    await page.getByRole('button', { name: 'New log' }).click();
    const dialog = (await page.getByRole('dialog').boundingBox())!;
    expect(dialog.x + dialog.width).toBeLessThanOrEqual(360);
    await page.screenshot({ path: `${kept}console-phone-dialog.png` });
    await page.close();
  });
});
