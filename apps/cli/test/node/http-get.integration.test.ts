import { once } from 'node:events';
import { createServer } from 'node:http';
import { expect, it, onTestFinished } from 'vitest';
import { httpGet } from '../../src/node/http-get.js';

/** Ports that browsers refuse, and `fetch` too. */
const refused = [6665, 6666, 6667, 6668, 6669, 6679, 6697, 10_080];

/** Listens on the first of these ports that is free. @returns its URL */
async function served(ports: readonly number[]): Promise<string> {
  const server = createServer((request, response) => {
    if (request.url === '/silent') return;
    response.statusCode = request.url === '/livez' ? 200 : 503;
    response.end('found');
  });
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  for (const port of ports) {
    server.listen(port, '127.0.0.1');
    const isListening = await once(server, 'listening').then(
      () => true,
      () => false,
    );
    if (isListening) return `http://127.0.0.1:${port}`;
  }
  throw new Error(`none of the ports ${ports.join(', ')} is free`);
}

it('gets an answer from any port', async () => {
  expect(await httpGet(`${await served(refused)}/livez`)).toBe('found');
});

it('rejects an error of the server, and waits for a second only', async () => {
  const url = await served(refused);
  await expect(httpGet(`${url}/readyz`)).rejects.toThrow(`${url}/readyz answers with 503: found`);
  await expect(httpGet(`${url}/silent`)).rejects.toThrow('does not answer within 1000 ms');
});
