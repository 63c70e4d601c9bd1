/** The speed and memory of `backup`, `log verify` and `restore`, for one large log. */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { S3Server } from '@commitlog/bucket/test-server';
import { ProcessCluster, withoutElections } from '../../cluster/process-cluster.js';
import { connectSdk } from '../../cluster/sdk.js';
import { costOf } from './command-cost.js';
import { type Figures, figuresOf, type Measurement } from './figures.js';
import type { Place } from './places.js';
import { timePlainTransfers } from './programs.js';
import { appendRandom } from './random-records.js';

interface Settings {
  readonly megabytes: number;
  readonly rounds: number;
  readonly places: readonly Place[];
}

type Command = 'backup' | 'verify' | 'restore';
type Turn = Readonly<Record<Command, Measurement>>;

const log = 'orders';

/** Measures the places in rounds, and then the delayed bucket once with ten times the data. */
export async function measureBackups(
  { megabytes, rounds, places }: Settings,
  server: S3Server,
  delayedEndpoint: string,
): Promise<object> {
  const cluster = await ProcessCluster.launch({ nodes: 1, flags: withoutElections });
  const turnOf = async (place: Place, sizeMb: number): Promise<Turn> => {
    const environment = {
      ...server.environment,
      AWS_ENDPOINT_URL_S3: place === 'delayed' ? delayedEndpoint : server.endpoint,
    };
    const isLocal = place === 'directory';
    const address = isLocal ? 'backup' : server.newUrl();
    const plain = isLocal ? undefined : await timePlainTransfers(server.newUrl(), sizeMb * 1e6, environment);
    const measure = async (args: readonly string[], plainSeconds: number | undefined): Promise<Measurement> => ({
      ...(await costOf(cluster, args, environment)),
      plainSeconds,
    });
    const restore = ['restore', address, 'restored', '--node-id', 'n1'];
    const turn = {
      backup: await measure(['backup', address], plain?.upload),
      verify: await measure(['log', 'verify', address], plain?.download),
      restore: await measure(restore, plain?.download),
    };
    for (const name of ['backup', 'restored']) await rm(join(cluster.dir, name), { recursive: true, force: true });
    console.error(`${sizeMb} MB, ${place}: ${JSON.stringify(turn)}`);
    return turn;
  };
  const sdk = await connectSdk(cluster, { deadlineMs: 120_000 });
  // A small log would move to files of its own during the rounds.
  await sdk.logs.create(log, { replicas: 1 });
  await appendRandom(sdk.log(log), megabytes);
  const turns = places.map((): Turn[] => []);
  for (let round = 0; round < rounds; round += 1) {
    for (const step of places.keys()) {
      // Each round begins with another place.
      const at = (round + step) % places.length;
      turns[at]!.push(await turnOf(places[at]!, megabytes));
    }
  }
  const report = Object.fromEntries(places.map((place, at) => [place, summaryOf(turns[at]!, megabytes)]));
  if (places.includes('delayed')) {
    await appendRandom(sdk.log(log), 9 * megabytes);
    report.delayedTenfold = summaryOf([await turnOf('delayed', 10 * megabytes)], 10 * megabytes);
  }
  await sdk.close();
  await cluster.stop();
  return { megabytes, rounds, ...report };
}

function summaryOf(turns: readonly Turn[], megabytes: number): Record<Command, Figures> {
  const of = (command: Command): Figures =>
    figuresOf(
      turns.map((turn) => turn[command]),
      megabytes,
    );
  return { backup: of('backup'), verify: of('verify'), restore: of('restore') };
}
