/** The console in Chromium, on three nodes with TLS and a policy. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { type Commitlog, connect, text } from '@commitlog/client';
import { type Browser, openBrowser, whyNoBrowser } from '@commitlog/web-page/test/browser/chromium.js';
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { installedProgram, type NodeProcess, ProcessCluster } from '../../cluster/process-cluster.js';
import { until } from '../../cluster/waiting.js';

const patience = { timeout: 60_000 };

describe.skipIf(whyNoBrowser !== null)('the console of a cluster', () => {
  let cluster: ProcessCluster;
  let browser: Browser;
  let client: Commitlog<string>;
  let adminToken: string;

  const clientOf = (subject: string) => {
    const servers = cluster.nodes.map((node) => cluster.addressOf(node));
    return connect({ servers, tls: cluster.tlsFiles(subject), codec: text(), deadline: '1min' });
  };

  beforeAll(async () => {
    const rules = 'p, stranger, public/*, consume, allow\n';
    [cluster, browser] = await Promise.all([
      ProcessCluster.launch({ hasHttp: true, hasKafka: true, hasTokens: true, rules }),
      openBrowser(),
    ]);
    browser.context.setDefaultTimeout(patience.timeout);
    await cluster.untilAllVote();
    client = await clientOf('writer');
    ({ token: adminToken } = await client.logs.createToken({ logs: '*', allow: ['admin', 'consume', 'produce'] }));
  });
  afterAll(async () => {
    await client?.close();
    await Promise.all([browser?.close(), cluster?.stop()]);
  });

  async function open(place: string, { node = cluster.nodes[0]!, token = adminToken } = {}): Promise<Page> {
    const page = await browser.context.newPage();
    onTestFinished(() => page.close());
    await page.addInitScript(`sessionStorage.setItem('commitlog-token', '${token}')`);
    await page.goto(`https://${node.host}:${node.httpPort}/console#/${place}`);
    return page;
  }

  /** Opens a dialog. @returns its button */
  async function press(page: Page, name: string) {
    await page.getByRole('button', { name, exact: true }).click();
    return page.locator('dialog [type=submit]');
  }

  /** Appends batches of ten records, or of a thousand. */
  async function fill(name: string, count: number, textAt = (at: number) => `record ${at}`) {
    await client.logs.create(name);
    const size = count > 1000 ? 1000 : 10;
    for (let first = 0; first < count; first += size) {
      const values = Array.from({ length: Math.min(size, count - first) }, (_, at) => textAt(first + at));
      await client.log(name).appendBatch(values.map((value) => ({ value })));
    }
  }

  /** Waits until the clock is in the next second. @returns that second as an input has it */
  async function nextSecond(): Promise<string> {
    const { epochMilliseconds } = Temporal.Now.instant();
    const startMs = epochMilliseconds - (epochMilliseconds % 1000) + 1000;
    await until('the next second begins', () => Date.now() > startMs);
    return new Date(startMs - new Date().getTimezoneOffset() * 60_000).toISOString().slice(0, 19);
  }

  async function run(command: string): Promise<string> {
    const { ca, cert, key } = cluster.tlsFiles('writer');
    const connection = `--servers ${cluster.addressOf(cluster.nodes[0]!)} --tls-ca ${ca} --tls-cert ${cert} --tls-key ${key}`;
    const line = command.replace('commitlog', `"${process.execPath}" "${installedProgram[0]}"`);
    return (await promisify(execFile)('bash', ['-c', `${line} ${connection}`])).stdout;
  }

  const messageOf = (page: Page) => page.locator('dialog [role=alert]');
  const offsetsOf = async (page: Page) => (await page.locator('.records .offset').allTextContents()).map(Number);
  const isLive = (page: Page) => page.getByLabel('Live');
  /** A page asks for the facts of its log every 3 s, and for new records every second. */
  const afterNextFacts = (page: Page) => page.waitForResponse('**/console/log?*');

  describe('dialogs', () => {
    beforeAll(async () => {
      await fill('jobs', 80);
      await client.groups.reset('billing', { logs: ['jobs'], to: { offset: 50 } });
    });

    test('a reset says how many unprocessed jobs it skips', async () => {
      const page = await open('group/billing');
      const submit = await press(page, 'Reset cursors');
      await page.getByLabel('Reset to').selectOption('end');
      await submit.click();
      expect(await messageOf(page).filter({ hasText: 'to 80' }).textContent()).toContain(
        '30 unprocessed jobs will be skipped.',
      );
      expect(await run('commitlog group reset billing --to end --dry-run')).toContain('30 unprocessed jobs would be');
    });

    test('a trim says how many records go, and which groups have not processed them', async () => {
      const page = await open('log/jobs');
      const submit = await press(page, 'Delete old records');
      await page.getByLabel('First offset to keep').fill('65');
      await submit.click();
      expect(await messageOf(page).filter({ hasText: 'deleted' }).textContent()).toBe(
        '60 records will be permanently deleted now. Not processed yet by: billing (10).',
      );
    });

    test('a trim names the forks that lose the records, too', async () => {
      await fill('original', 10);
      await client.logs.fork('original', 'branch');
      const page = await open('log/original');
      const submit = await press(page, 'Delete old records');
      await page.getByLabel('First offset to keep').fill('10');
      await submit.click();
      const warning = await messageOf(page).filter({ hasText: 'deleted' }).textContent();
      expect(warning).toContain('Forks lose those that they share: branch.');
    });

    test('a lower retention says how many records go, and names the groups', async () => {
      await nextSecond();
      const page = await open('log/jobs');
      const submit = await press(page, 'Edit settings');
      await page.getByLabel('Retention time').fill('1ms');
      await submit.click();
      expect(await messageOf(page).filter({ hasText: 'deleted' }).textContent()).toContain(
        '80 records will be permanently deleted now. Not processed yet by: billing (30).',
      );
    });

    test('an empty time gets a message at its field', async () => {
      const page = await open('group/billing');
      const submit = await press(page, 'Reset cursors');
      await page.getByLabel('Reset to').selectOption('time');
      await submit.click();
      await messageOf(page).filter({ hasText: /./ }).waitFor();
      expect(await page.locator('label:has([type=datetime-local][aria-invalid]) + [role=alert]').count()).toBe(1);
      expect(await submit.textContent()).toBe('Reset…');
    });

    test.each([
      ['Edit settings', 'Retention time', 'abc'],
      ['Delete old records', 'First offset to keep', '81'],
    ])('%s refuses a wrong value at its field, before it asks', async (action, label, value) => {
      const page = await open('log/jobs');
      const submit = await press(page, action);
      await page.getByLabel(label).fill(value);
      await submit.click();
      expect(await messageOf(page).filter({ hasText: /./ }).textContent()).toMatch(/^expected/);
      expect(await page.getByLabel(label).getAttribute('aria-invalid')).toBe('true');
    });

    test('a double-click does not confirm a warning', async () => {
      await fill('precious', 10);
      const page = await open('log/precious');
      const submit = await press(page, 'Delete log');
      await submit.click();
      await messageOf(page).filter({ hasText: '10 records' }).waitFor();
      // Waits until the button is enabled, and then sends only the second click.
      await submit.click({ trial: true });
      await submit.hover();
      await page.mouse.down({ clickCount: 2 });
      await page.mouse.up({ clickCount: 2 });
      await afterNextFacts(page);
      expect((await client.logs.describe('precious')).state).toBe('active');
      await submit.click();
      await page.getByText('Deleted the log precious.').waitFor();
    });
  });

  describe('reading', () => {
    let middle: string;
    beforeAll(async () => {
      const textAt = (at: number) => JSON.stringify({ at, text: at % 100 === 0 ? 'say "hi"' : 'plain' });
      await fill('long', 5000, textAt);
      middle = await nextSecond();
      await fill('long', 15_000, (at) => textAt(at + 5000));
    });

    test.each(['time', 'offset'])('from the %s, the page stays at that place', async (from) => {
      const page = await open(`log/long?from=${from}&offset=5000&time=${middle}`);
      await page.locator('.records li').first().waitFor();
      await afterNextFacts(page);
      expect(await isLive(page).isChecked()).toBe(true);
      expect((await offsetsOf(page))[0]).toBe(5000);
      expect(await page.locator('.records').evaluate((list) => list.scrollTop)).toBe(0);
      await page.getByRole('button', { name: 'Load more' }).click();
      await page.getByText('400 records').waitFor();
    });

    test('near the end, it follows without losing the record of a link', async () => {
      await fill('growing', 10);
      const page = await open('log/growing?from=offset&offset=7');
      await page.getByText('3 records; end').waitFor();
      await fill('growing', 3000);
      await page.getByRole('button', { name: 'Load more' }).waitFor();
      expect((await offsetsOf(page))[0]).toBe(7);
    });

    test('the box Live takes effect at once', async () => {
      await fill('live', 1);
      const page = await open('log/live?live=no');
      await page.getByText('1 record; end').waitFor();
      await client.log('live').append('second');
      await isLive(page).check();
      await page.getByText('2 records; end').waitFor();
      await isLive(page).uncheck();
      await client.log('live').append('third');
      await page.locator('.figures dd').getByText('3', { exact: true }).waitFor();
      expect(await offsetsOf(page)).toEqual([0, 1]);
    });

    test.each([
      ['filter=say \\"hi', 150],
      ['filter=plain&fields=at < 5013', 12],
    ])('a download and its command have the records of the page with %s', async (filter, count) => {
      const page = await open(`log/long?from=time&time=${middle}&${encodeURI(filter).replace('at%20%3C', 'at+<')}`);
      await page.getByText(/^Found/).waitFor();
      await page.getByLabel('JSON fields').fill('typed = later');
      const submit = await press(page, 'Download');
      const command = await page.locator('dialog code').textContent();
      const [download] = await Promise.all([page.waitForEvent('download'), submit.click()]);
      const recordsIn = (lines: string) =>
        lines
          .trim()
          .split('\n')
          .map((line) => JSON.parse(line));
      const records = recordsIn(readFileSync(await download.path(), 'utf8'));
      expect(records).toHaveLength(count);
      expect(recordsIn(await run(command!))).toEqual(records);
    });

    test('a search names the open transaction that holds back the rest', async () => {
      await fill('held', 1);
      const [{ host, kafkaPort }, id] = [cluster.nodes[0]!, 'checkout'];
      const { ca, cert, key } = cluster.tlsFiles('writer');
      const ssl = { ca: readFileSync(ca), cert: readFileSync(cert), key: readFileSync(key) };
      const kafka = new Kafka({ brokers: [`${host}:${kafkaPort}`], ssl, logLevel: logLevel.NOTHING });
      const producer = kafka.producer({ transactionalId: id, createPartitioner: Partitioners.DefaultPartitioner });
      await producer.connect();
      onTestFinished(() => producer.disconnect());
      const transaction = await producer.transaction();
      await transaction.send({ topic: 'held', messages: [{ value: 'undecided' }] });
      await client.log('held').append('needle');
      const page = await open('log/held?filter=needle');
      const summary = await page.getByText(/^Found 0/).textContent();
      expect(summary).toContain(`The open transaction "${id}" holds back`);
      expect(summary).not.toContain('the whole log');
      await transaction.commit();
      await page.getByText(/^Found 1 record.*the whole log\.$/).waitFor();
    });

    test('joiners are shown as text, unlike characters that reorder or hide it', async () => {
      const values = ['👩\u200d💻', 'می\u200cخواهم', 'a\u200db\u202ec'];
      await fill('scripts', 3, (at) => values[at]!);
      const page = await open('log/scripts');
      await page.getByText('3 records; end').waitFor();
      const shown = page.locator('.records .value');
      expect(await shown.allTextContents()).toEqual([values[0], values[1], 'a\\u{200d}b\\u{202e}c']);
      expect(await shown.nth(1).evaluate((value) => value.matches(':dir(rtl)'))).toBe(true);
    });

    test.each([600, 1_000_000])('a value of %i bytes is wrapped', async (bytes) => {
      await fill(`wide-${bytes}`, 1, () => 'x'.repeat(bytes));
      const page = await open(`log/wide-${bytes}`);
      await page.locator('.records summary').click();
      expect(await page.locator('pre').evaluate((box) => box.scrollWidth - box.clientWidth)).toBe(0);
    });
  });

  describe('statuses', () => {
    test('creating a log again, or saving its settings unchanged, says so', async () => {
      await fill('known', 1);
      const page = await open('');
      await press(page, 'New log');
      await page.getByLabel('Name', { exact: true }).fill('known');
      await page.keyboard.press('Enter');
      expect(await page.locator('.notice').filter({ hasText: /./ }).textContent()).toBe(
        'The log known exists already.',
      );
      await (await press(page, 'Edit settings')).click();
      await page.getByText('Nothing was changed').waitFor();
      expect(await run('commitlog log create known')).toMatch(/^the log "known" exists already/);
      expect(await run('commitlog log change known --replicas 3')).toMatch(/^nothing was changed/);
    });

    test('a log shows the partition that has another retention', async () => {
      await client.logs.create('orders', { partitions: 2 });
      await client.logs.change('orders/1', { retention: { maxAge: '1h' } });
      const facts = (await open('log/orders')).locator('.facts').filter({ hasText: 'Retention' });
      expect(await facts.textContent()).toContain('unlimitedExceptorders/1: 3 replicas, retention 1h');
    });

    test('a trim removes its records from an open page', async () => {
      await fill('trimmed', 20);
      const page = await open('log/trimmed');
      await page.getByText('20 records; end').waitFor();
      await client.logs.trim('trimmed', { before: 10 });
      await page.getByText('10 records; end').waitFor();
      expect((await offsetsOf(page))[0]).toBe(10);
    });

    test('a deleted log leaves the count of its group', async () => {
      for (const name of ['kept', 'dropped']) await fill(name, 1);
      await client.groups.reset('counted', { logs: ['kept', 'dropped'], to: 'start' });
      const logs = (await open('groups?prefix=counted')).locator('tbody td:nth-child(3)');
      await logs.getByText('2').waitFor();
      await client.logs.delete('dropped');
      await expect.poll(() => logs.textContent(), patience).toBe('1');
    });

    test('a deleted group loses its rows and buttons', async () => {
      await fill('read', 1);
      await client.groups.reset('doomed', { logs: ['read'], to: 'start' });
      const page = await open('group/doomed');
      await page.getByRole('link', { name: 'read' }).waitFor();
      await client.groups.delete('doomed');
      await page.getByText('there is no group').waitFor();
      expect(await page.locator('main').innerText()).toBe('doomed');
    });

    test('a value of 900,000 bytes with many quotes is stored', async () => {
      await fill('quoted', 1);
      const page = await open('log/quoted?live=no');
      const submit = await press(page, 'Append');
      await page.locator('textarea').evaluate((area) => Object.assign(area, { value: '"a" '.repeat(225_000) }));
      await submit.click();
      const outcome = page.locator('.notice, dialog [role=alert]').filter({ hasText: /./ });
      expect(await outcome.textContent()).toBe('Appended the record to quoted at offset 1.');
      expect((await client.log('quoted').get(1))?.value).toHaveLength(900_000);
    });
  });

  test('a user sees only the logs that the policy allows, and no actions', async () => {
    for (const name of ['public/news', 'private']) await fill(name, 1);
    await using stranger = await clientOf('stranger');
    const { token } = await stranger.logs.createToken({ logs: 'public/*', allow: 'consume' });
    const page = await open('', { token });
    await page.getByRole('link', { name: 'public/news' }).waitFor();
    expect(await page.locator('tbody th').allTextContents()).toEqual(['public/news']);
    await page.getByRole('link', { name: 'public/news' }).click();
    await page.getByText('record 0').waitFor();
    await page.getByRole('button', { name: 'Download' }).waitFor();
    expect(await page.locator('.title button').allTextContents()).toEqual(['Download…']);
    const denied = await open('log/private', { token });
    await denied.getByLabel('Token', { exact: true }).waitFor();
    expect(await denied.locator('.records li, .figures dd').count()).toBe(0);
  });

  describe('with failing nodes', () => {
    async function kill(...nodes: NodeProcess[]): Promise<void> {
      for (const node of nodes) await cluster.signal(node, 'SIGKILL');
      onTestFinished(() => cluster.start(...nodes.filter(({ process }) => process === undefined)));
    }

    test('a node that hangs is not responding, and its pages recover when it continues', async () => {
      await client.logs.create('prices', { compact: true });
      await client.log('prices').append('old', { key: 'tea' });
      const leader = await cluster.leader();
      const node = cluster.nodes.find((each) => each !== leader)!;
      const [nodes, values] = [await open('nodes', { node }), await open('log/prices?show=values', { node })];
      await nodes.getByText('alive').first().waitFor();
      await values.locator('.records').getByText('old').waitFor();
      await cluster.signal(node, 'SIGSTOP');
      onTestFinished(() => cluster.signal(node, 'SIGCONT').then(() => {}));
      for (const page of [nodes, values]) await page.getByText('not responding').waitFor();
      expect(await nodes.locator('main').innerText()).toBe('Nodes');
      await client.log('prices').append('new', { key: 'tea' });
      await cluster.signal(node, 'SIGCONT');
      await nodes.getByText('alive').first().waitFor();
      await values.locator('.records').getByText('new').waitFor();
      // The request that has hung must not delay the next ones by a multiple of its time.
      await client.log('prices').append('newest', { key: 'tea' });
      await values.locator('.records').getByText('newest').waitFor({ timeout: 30_000 });
      expect(await values.getByText('not responding').count()).toBe(0);
    });

    test('a page follows a log through a change of leader, and shows a lost quorum', async () => {
      await fill('steady', 1);
      const leader = await cluster.leader();
      const [node, other] = cluster.nodes.filter((each) => each !== leader) as [NodeProcess, NodeProcess];
      const [page, nodes] = [await open('log/steady', { node }), await open('nodes', { node })];
      await page.getByText('1 record; end').waitFor();
      await kill(leader);
      await client.log('steady').append('after the election');
      await page.getByText('2 records; end').waitFor();
      await nodes
        .getByRole('row', { name: leader.name })
        .getByText(/suspect|failed/)
        .waitFor();
      await nodes
        .getByRole('row', { name: (await cluster.leader()).name })
        .getByText('leader')
        .waitFor();

      await kill(other);
      await page.getByText('This log cannot accept appends').waitFor();
      expect(await offsetsOf(page)).toEqual([0, 1]);
      const submit = await press(page, 'Delete old records');
      await page.getByLabel('First offset to keep').fill('1');
      await submit.click();
      await messageOf(page).getByText('The number of these records is unknown').waitFor();
      await cluster.signal(node, 'SIGKILL');
      await nodes.getByText('not responding').waitFor();
      expect(await nodes.locator('main').innerText()).toBe('Nodes');
      await cluster.start(leader, other, node);
    });
  });
});
