import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { chmod, chown, mkdir, readdir, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { freePorts } from '@commitlog/runtime/node';
import { toolPath } from '../../../deploy/test/tools.js';
import { jarsOf, javaCommand, toolsClassPath } from '../installers.js';
import type { Server } from '../target.js';
import { putConnector } from '../tools/connect.js';
import { recordsOf } from '../topics.js';
import type { Installer, Trial } from '../trial.js';

/** Debian has a folder here for each version. */
const postgresVersions = '/usr/lib/postgresql';
/** The id of a user and a group that own no files. */
const unprivilegedId = 65_534;

/** Debezium, in a worker of Kafka Connect, sends a table's rows and then its changes. */
export const debezium: Installer<Server> = async () => {
  const [classPath, jars, bin] = [
    await toolsClassPath(),
    await jarsOf('stacks/debezium-jars.sha256'),
    await postgresBin(),
  ];
  return {
    version: ['echo', jars.versionOf('debezium-connector-postgres')],
    async check(trial) {
      const postgres = await startPostgres(trial, bin);
      await postgres.sql(
        "CREATE TABLE customers (id int PRIMARY KEY, name text); INSERT INTO customers VALUES (1, 'Anne')",
      );
      const worker = await startWorker(trial, classPath, jars.directory);
      await putConnector(trial, `${worker.url}/connectors/shop`, {
        'connector.class': 'io.debezium.connector.postgresql.PostgresConnector',
        'plugin.name': 'pgoutput',
        'database.hostname': '127.0.0.1',
        'database.port': postgres.port,
        'database.user': 'postgres',
        'database.dbname': 'postgres',
        'topic.prefix': 'shop',
      });
      const snapshot = ['1 r Anne'];
      await trial.eventually(async () => assert.deepEqual(await changesOf(trial.target), snapshot));

      await postgres.sql("INSERT INTO customers VALUES (2, 'Bob')");
      await postgres.sql("UPDATE customers SET name = 'Anne Marie' WHERE id = 1");
      await postgres.sql('DELETE FROM customers WHERE id = 2');
      const changes = [...snapshot, '2 c Bob', '1 u Anne Marie', '2 d', '2 tombstone'];
      await trial.eventually(async () => assert.deepEqual(await changesOf(trial.target), changes));
      await worker.program.terminate();
      await postgres.program.terminate();
    },
  };
};

/** For each record: the row's id, the operation, and the name after it. */
async function changesOf(server: Server): Promise<string[]> {
  return (await recordsOf(server, 'shop.public.customers')).flat().map(({ key, value }) => {
    const { op, after } = value === null ? { op: 'tombstone', after: null } : JSON.parse(`${value}`).payload;
    return `${JSON.parse(`${key}`).payload.id} ${op} ${after?.name ?? ''}`.trim();
  });
}

/** Its settings are those of the file `connect-distributed.properties` that comes with Kafka. */
async function startWorker(trial: Trial<Server>, classPath: string, plugin: string) {
  const url = `http://127.0.0.1:${(await freePorts(1))[0]}`;
  const plugins = join(trial.dir, 'plugins');
  await mkdir(plugins);
  await symlink(plugin, join(plugins, 'debezium'));
  const settings = await trial.properties('worker', {
    'bootstrap.servers': trial.target.brokers,
    'group.id': 'connect-cluster',
    'key.converter': 'org.apache.kafka.connect.json.JsonConverter',
    'value.converter': 'org.apache.kafka.connect.json.JsonConverter',
    'config.storage.topic': 'connect-configs',
    'config.storage.replication.factor': 1,
    'offset.storage.topic': 'connect-offsets',
    'offset.storage.replication.factor': 1,
    'status.storage.topic': 'connect-status',
    'status.storage.replication.factor': 1,
    listeners: url,
    'plugin.path': plugins,
    // This only shortens the start.
    'plugin.discovery': 'service_load',
  });
  const program = trial.start([...javaCommand(classPath, 'org.apache.kafka.connect.cli.ConnectDistributed'), settings]);
  return { url, program };
}

/** The folder with PostgreSQL's programs. Installs Debian's package if they are missing. */
async function postgresBin(): Promise<string> {
  const find = async (): Promise<string | undefined> =>
    (existsSync(postgresVersions) ? await readdir(postgresVersions) : [])
      .map((version) => join(postgresVersions, version, 'bin'))
      .findLast((bin) => existsSync(join(bin, 'initdb')));
  if ((await find()) === undefined) await toolPath('pg_createcluster');
  return (await find()) ?? assert.fail(`expected PostgreSQL in ${postgresVersions}: install the package postgresql`);
}

/** Starts a server with a new database, which ends with the trial. */
async function startPostgres(trial: Trial<Server>, bin: string) {
  const data = join(trial.dir, 'postgres');
  await mkdir(data);
  // PostgreSQL refuses to run as root.
  const isRoot = process.getuid?.() === 0;
  if (isRoot) {
    await chown(data, unprivilegedId, unprivilegedId);
    for (const parent of [trial.target.cluster.dir, trial.dir]) await chmod(parent, 0o711);
  }
  const asOwner = isRoot ? ['setpriv', `--reuid=${unprivilegedId}`, `--regid=${unprivilegedId}`, '--clear-groups'] : [];
  await trial.run([
    ...asOwner,
    join(bin, 'initdb'),
    '-D',
    data,
    '-U',
    'postgres',
    '-A',
    'trust',
    '-E',
    'UTF8',
    '--no-locale',
    '--no-sync',
  ]);
  const port = `${(await freePorts(1))[0]}`;
  const address = ['-h', '127.0.0.1', '-p', port];
  const program = trial.start([
    ...asOwner,
    join(bin, 'postgres'),
    '-D',
    data,
    ...address,
    '-k',
    '',
    '--wal_level=logical',
  ]);
  const sql = (text: string): Promise<string> =>
    trial.run([join(bin, 'psql'), '-X', ...address, '-U', 'postgres', '-c', text]);
  await trial.eventually(() => sql('SELECT 1'));
  return { port, program, sql };
}
