// Delivers webhooks. Each tenant has a log, and the key of an event is its endpoint's URL. So each
// endpoint gets its events in order, and a failing endpoint delays no other.
//
// To try it, copy it to webhooks.mts, import from 'commitlog', and start `commitlog dev`. Then:
//
//     commitlog log create webhooks/acme --retention 7d
//     echo '{"id":"evt-1"}' | commitlog produce --log webhooks/acme --key http://localhost:3000/hook
//     node webhooks.mts
import { connect, giveUp, retryLater, text } from '@commitlog/client';

const dayMs = 24 * 60 * 60 * 1000;

const [servers = '127.0.0.1:7654'] = process.argv.slice(2);
await using client = await connect({ servers, insecure: true, codec: text() });
const group = client.consumer({
  group: 'webhooks',
  logs: 'webhooks/*', // also the logs of tenants that sign up later
  concurrency: { by: 'key', rate: '10/s' },
  retry: ['5s', '1min', '10min', '1h', '6h'], // the last wait repeats
});
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => void group.close());

await group.run(async ({ key, value, producerTimeMs }, { signal }) => {
  try {
    await post(String(key), value, signal);
  } catch (error) {
    if (Date.now() - producerTimeMs < dayMs) throw error;
    // This was the last attempt. The event becomes a dead letter in `webhooks/TENANT.dead`, and the
    // endpoint gets its next event. `commitlog group replay webhooks` sends dead letters again.
    //
    // With `maxAttempts` instead of an age, each event of a dead endpoint would take another day,
    // and an endpoint that keeps sending Retry-After would never use up its attempts.
    throw giveUp('the event is a day old and still fails', { cause: error });
  }
});

/** An endpoint can get an event twice, for example after a timeout, so give each event an id. */
async function post(url: string, body: string, signal: AbortSignal): Promise<void> {
  // If tenants choose the URLs, use a proxy that blocks your private addresses, to prevent SSRF.
  const response = await fetch(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body,
    redirect: 'manual', // following a 301 or 302 would drop the body
    signal: AbortSignal.any([signal, AbortSignal.timeout(5000)]),
  });
  await response.body?.cancel(); // frees the connection
  if (response.ok) return;
  if (response.status === 410) throw giveUp('the endpoint is gone');

  // Retry-After is a number of seconds or a date. If it is missing, invalid or in the past, the
  // list `retry` decides.
  const retryAfter = response.headers.get('retry-after') ?? '';
  const afterMs = /^\d+$/.test(retryAfter) ? Number(retryAfter) * 1000 : Date.parse(retryAfter) - Date.now();
  if (afterMs > 0) throw retryLater({ afterMs: Math.min(afterMs, dayMs) });
  throw new Error(`the endpoint answered with the status ${response.status}`);
}
