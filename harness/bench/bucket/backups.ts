/** The speed and memory of `backup`, `log verify` and `restore`, for one large log. */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { S3Server } from '@commitlog/bucket/test-server';
import { ProcessCluster, withoutElections } from '../../cluster/process-cluster.js';
import { connectSdk } from '../../cluster/sdk.js';
import { type Cost, costOf } from './command-cost.js';
import { type Figures, figuresOf } from './figures.js';
import { type PlainSeconds, timePlainTransfers } from './programs.js';
import { appendRandom } from './random-records.js';

/** `delayed` is the bucket behind the proxy. */
const places = ['directory', 'bucket', 'delayed'] as const;
type Place = (typeof places)[number];

/** The plain transfer with which each command is compared. */
const directions = { backup: 'upload', verify: 'download', restore: 'download' } as const;
type Command = keyof typeof directions;

interface Turn extends Readonly<Record<Command, Cost>> {
  readonly place: Place;
  readonly plain: PlainSeconds | undefined;
}

const log = 'orders';

/** Measures all places in rounds, and then the delayed bucket once with ten times the data. */
export async function measureBackups(
  { megabytes, rounds }: { readonly megabytes: number; readonly rounds: number },
  server: S3Server,
  delayedEndpoint: string,
): Promise<object> {
  const cluster = await ProcessCluster.launch({ nodes: 1, flags: withoutElections });
  const turnOf = async (place: Place, sizeMb: number): Promise<Turn> => {
    const environment = {
      ...server.environment,
      AWS_ENDPOINT_URL_S3: place === 'delayed' ? delayedEndpoint : server.endpoint,
    };
    const address = place === 'directory' ? 'backup' : server.newUrl();
    const turn = {
      place,
      plain: place === 'directory' ? undefined : await timePlainTransfers(server.newUrl(), sizeMb * 1e6, environment),
      backup: await costOf(cluster, ['backup', address], environment),
      verify: await costOf(cluster, ['log', 'verify', address], environment),
      restore: await costOf(cluster, ['restore', address, 'restored', '--node-id', 'n1'], environment),
    };
    for (const name of ['backup', 'restored']) await rm(join(cluster.dir, name), { recursive: true, force: true });
    console.error(`${sizeMb} MB: ${JSON.stringify(turn)}`);
    return turn;
  };
  const sdk = await connectSdk(cluster, { deadlineMs: 120_000 });
  // A small log would move to files of its own during the rounds.
  await sdk.logs.create(log, { replicas: 1 });
  await appendRandom(sdk.log(log), megabytes);
  const turns: Turn[] = [];
  for (let round = 0; round < rounds; round += 1) {
    // Each round begins with another place.
    for (const at of places.keys()) turns.push(await turnOf(places[(round + at) % places.length]!, megabytes));
  }
  await appendRandom(sdk.log(log), 9 * megabytes);
  const delayedTenfold = summaryOf([await turnOf('delayed', 10 * megabytes)], 10 * megabytes);
  await sdk.close();
  await cluster.stop();
  const summaryAt = (place: Place): object =>
    summaryOf(
      turns.filter((turn) => turn.place === place),
      megabytes,
    );
  return {
    megabytes,
    rounds,
    directory: summaryAt('directory'),
    bucket: summaryAt('bucket'),
    delayed: summaryAt('delayed'),
    delayedTenfold,
  };
}

function summaryOf(turns: readonly Turn[], megabytes: number): Record<Command, Figures> {
  const of = (command: Command): Figures => {
    const rounds = turns.map((turn) => ({ ...turn[command], plainSeconds: turn.plain?.[directions[command]] }));
    return figuresOf(rounds, megabytes);
  };
  return { backup: of('backup'), verify: of('verify'), restore: of('restore') };
}
