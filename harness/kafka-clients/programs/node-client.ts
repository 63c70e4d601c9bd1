/** What the programs for Node.js share. ../client.ts describes their commands. */
import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

export interface Connection {
  readonly brokers: string[];
  readonly tls: { ca: string; cert?: string; key?: string };
  readonly login: { username: string; password: string } | undefined;
  /** Where it gets tokens for OAUTHBEARER. */
  readonly tokenUrl: string | undefined;
}

/** Consecutive records with one codec and key, which therefore go to one partition. */
export interface Batch {
  readonly codec: string;
  readonly key: string;
  readonly values: (string | null)[];
}

interface Library {
  readonly name: string;
  /** Calls {@link printAcks} for each batch. */
  produce(connection: Connection, topic: string, batches: readonly Batch[]): Promise<void>;
  /** Only for the libraries of ../oauth. */
  count?(connection: Connection, topic: string, values: AsyncIterable<string>): Promise<void>;
  /** @returns a function that leaves the group */
  consume(connection: Connection, topic: string, groupId: string): Promise<() => Promise<void>>;
}

export async function runCommand(library: Library): Promise<void> {
  const [command, topic = '', ...args] = process.argv.slice(2);
  const manifest = new URL(`../../node_modules/${library.name}/package.json`, import.meta.url);
  if (command === 'version') return print(JSON.parse(readFileSync(manifest, 'utf8')).version);
  const settings = new Map(args.map((arg) => arg.split(/=(.*)/, 2) as [string, string]));
  const file = (name: string): string => readFileSync(settings.get(`ssl.${name}.location`)!, 'utf8');
  const password = settings.get('sasl.password');
  const connection = {
    brokers: settings.get('bootstrap.servers')!.split(','),
    tls: { ca: file('ca'), ...(!settings.has('sasl.mechanism') && { cert: file('certificate'), key: file('key') }) },
    login: password === undefined ? undefined : { username: settings.get('sasl.username')!, password },
    tokenUrl: settings.get('sasl.oauthbearer.token.endpoint.url'),
  };
  if (command === 'count') return await library.count!(connection, topic, numbersUntilInputEnds());
  if (command === 'produce') return await library.produce(connection, topic, batchesOf(await text(process.stdin)));
  const leave = await library.consume(connection, topic, settings.get('group.id')!);
  await text(process.stdin);
  await leave();
}

async function* numbersUntilInputEnds(): AsyncIterable<string> {
  process.stdin.resume();
  for (let value = 0; !process.stdin.readableEnded; value += 1) yield await sleep(10, `${value}`);
}

function batchesOf(input: string): Batch[] {
  const batches: Batch[] = [];
  for (const line of input.trimEnd().split('\n')) {
    const [codec, key, value] = line.split('\t') as [string, string, string];
    if (batches.at(-1)?.codec !== codec || batches.at(-1)?.key !== key) batches.push({ codec, key, values: [] });
    batches.at(-1)!.values.push(value === 'NULL' ? null : value);
  }
  return batches;
}

export function print(...fields: readonly (string | number | bigint | Buffer | null | undefined)[]): void {
  console.log(fields.map((field) => String(field ?? 'NULL')).join('\t'));
}

export function printAcks({ values }: Batch, partition: number, firstOffset: number): void {
  for (const index of values.keys()) print('ack', partition, firstOffset + index);
}

let owned: readonly number[] = [];

/** These libraries report only whole assignments. */
export function printAssignment(partitions: readonly number[]): void {
  for (const partition of owned) print('revoked', partition);
  for (const partition of partitions) print('assigned', partition);
  owned = partitions;
}
