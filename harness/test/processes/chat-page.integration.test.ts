import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { stripTypeScriptTypes } from 'node:module';
import { type AddressInfo, connect as connectTcp, createServer as createTcpServer, type Server } from 'node:net';
import { pipeline } from 'node:stream';
import { connect, json } from '@commitlog/client';
import { openBrowser, whyNoBrowser } from '@commitlog/web-page/test/browser/chromium.js';
import { expect, onTestFinished, test } from 'vitest';
import { ProcessCluster } from '../../cluster/process-cluster.js';

const read = (path: string) => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');

async function listening(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** The page of the manual, with the module that users install. */
function pageOf(gateway: string, token: string): string {
  const [, code] = /```ts\n(import \{ follow \} from 'commitlog\/browser';.*?)```/s.exec(read('docs/http.md'))!;
  return `<!doctype html><pre></pre>
<script type="importmap">{ "imports": { "commitlog/browser": "/browser.js" } }</script>
<script type="module">
const token = ${JSON.stringify(token)};
const show = (tokens) => document.querySelector('pre').append(tokens.map(({ text }) => text).join(''));
${stripTypeScriptTypes(code!).replace('streams.example.com', gateway)}
document.title = 'complete';
</script>`;
}

test.skipIf(whyNoBrowser !== null)("the manual's page gets each token once while its nodes are killed", async () => {
  let html = '';
  const site = await listening(
    createServer(({ url }, response) => {
      if (url !== '/browser.js') response.setHeader('content-type', 'text/html').end(html);
      else response.setHeader('content-type', 'text/javascript').end(read('dist/lib/browser.js'));
    }),
  );
  const flags = ['--http-origins', `http://${site}`];
  const rules = 'p, stranger, chat/42, produce, allow\np, reader, chat/43, admin, allow\n';
  const [cluster, browser] = await Promise.all([
    ProcessCluster.launch({ hasHttp: true, hasTokens: true, flags, rules }),
    openBrowser(),
  ]);
  onTestFinished(() => Promise.all([browser.close(), cluster.stop()]).then(() => {}));
  await cluster.untilAllVote();
  let serving = cluster.nodes[0]!;
  const balancer = await listening(
    createTcpServer((socket) => {
      if (serving.process === undefined) serving = cluster.running[0]!;
      // Each kill breaks the connection.
      pipeline(socket, connectTcp(serving.httpPort, serving.host), socket, () => {});
    }),
  );
  const servers = cluster.nodes.map((node) => cluster.addressOf(node));
  await using client = await connect({ servers, tls: cluster.tlsFiles('writer'), codec: json(), deadline: '1min' });
  await client.logs.create('chat/42', { contentType: 'application/json', ttl: '7d' });
  const chat = client.log('chat/42');
  html = pageOf(balancer, (await client.logs.createToken({ logs: 'chat/42', allow: 'consume' })).token);
  const page = await browser.context.newPage();
  await page.goto(`http://${site}/`);

  let sent = 0;
  let isAnswered = false;
  const answering = (async () => {
    for (; !isAnswered; sent += 1) await chat.append({ text: `${sent} ` });
  })();
  const moreShown = () => page.getByText(` ${sent + 20} `).waitFor();
  for (let kills = 0; kills < 2; kills += 1) {
    await moreShown();
    const killed = serving;
    await cluster.signal(killed, 'SIGKILL');
    await moreShown();
    if (kills === 0) await cluster.start(killed);
  }
  isAnswered = true;
  await answering;
  const clientOf = (subject: string) => connect({ servers, tls: cluster.tlsFiles(subject), deadline: '1min' });
  await using producer = await clientOf('stranger');
  await using reader = await clientOf('reader');
  await expect(reader.logs.close('chat/42')).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
  await expect(producer.logs.fork('chat/42', 'chat/43')).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
  expect(await producer.logs.close('chat/42')).toBe(sent);
  expect((await reader.logs.fork('chat/42', 'chat/43')).fork?.offset).toBe(sent);
  await page.waitForFunction('document.title === "complete"');
  expect(await page.locator('pre').textContent()).toBe(Array.from({ length: sent }, (_, at) => `${at} `).join(''));
});
