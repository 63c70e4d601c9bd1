/**
 * @typedef {object} Benchmark
 * @property {string} measures one line, for the list
 * @property {number} [minutes] the duration with default flags, on two cores
 * @property {string} main the program, from the root
 * @property {string[]} [builds] scripts of the root that build what it starts
 * @property {string[]} [nodeFlags] default: {@link fromSources}
 */

/** Lets Node.js import the sources of the packages instead of their builds. */
export const fromSources = ['--conditions=@commitlog/source'];

/** @type {Record<string, Benchmark>} all benchmarks, by the name that `pnpm bench` takes */
export const benchmarks = {
  everyday: {
    measures: 'everyday calls, each compared with Redis, BullMQ, NATS, Kafka or another peer',
    minutes: 25,
    main: 'harness/bench/everyday/main.ts',
    builds: ['prepare'],
  },
  cluster: {
    measures: 'appends to three processes over mutual TLS',
    minutes: 2,
    main: 'harness/bench/cluster.ts',
    builds: ['prepare'],
  },
  logs: {
    measures: '1,000 logs on five processes: creation, idle cost, failover, appends',
    minutes: 3,
    main: 'harness/bench/logs/main.ts',
    builds: ['prepare'],
  },
  'idle-logs': {
    measures: 'the most logs of a cluster: memory, restart, a group, backup and restore',
    main: 'harness/bench/logs/idle.ts',
    builds: ['prepare'],
  },
  limits: {
    measures: 'as many calls at once as each limit allows, and how long another client waits',
    main: 'harness/bench/limits/main.ts',
    builds: ['prepare'],
  },
  'slow-follower': {
    measures: 'memory under full load, while one disk is ten times as slow',
    minutes: 60,
    main: 'harness/bench/slow-follower.ts',
    builds: ['prepare'],
  },
  peers: {
    measures: 'Commitlog compared with etcd, NATS and Kafka',
    minutes: 16,
    main: 'harness/bench/peers/main.ts',
    builds: ['prepare'],
  },
  pipeline: {
    measures: 'keyed records through a partitioned log to a group, compared with Kafka',
    minutes: 55,
    main: 'harness/bench/pipeline/main.ts',
    builds: ['prepare'],
  },
  transactions: {
    measures: "transactions of Kafka's Java client across three topics, compared with Kafka",
    minutes: 9,
    main: 'harness/bench/transactions/main.ts',
    builds: ['prepare'],
  },
  compaction: {
    measures: 'a compaction of 1 and of 10 million records: time, space, memory, latency',
    minutes: 6,
    main: 'harness/bench/compaction.ts',
    builds: ['prepare'],
  },
  bucket: {
    measures: 'backups on a disk and in an S3 bucket, the pause of their cut, and archived reads',
    minutes: 11,
    main: 'harness/bench/bucket/main.ts',
    builds: ['prepare'],
  },
  http: {
    measures: 'the HTTP gateway compared with other servers of its protocol',
    minutes: 3,
    main: 'harness/bench/http/main.ts',
    builds: ['prepare'],
  },
  'http-readers': {
    measures: 'the memory and processor time that 5,000 live readers cost a node',
    minutes: 1,
    main: 'harness/bench/http/readers-main.ts',
    builds: ['prepare'],
  },
  client: {
    measures: 'the SDK compared with bare loops: appends, reads, a slow reader',
    minutes: 10,
    main: 'harness/bench/client/main.ts',
    builds: ['prepare'],
  },
  groups: {
    measures: 'consumer groups: speed, handovers after a crash, saved cursors',
    minutes: 3,
    main: 'harness/bench/groups/main.ts',
    builds: ['prepare'],
  },
  workers: {
    measures: 'a worker while keys fail, and with three others on its log',
    minutes: 3,
    main: 'harness/bench/workers/main.ts',
    builds: ['prepare'],
  },
  schedules: {
    measures: 'scheduled records compared with delayed jobs of BullMQ, on one node and on three',
    minutes: 12,
    main: 'harness/bench/schedules/main.ts',
    builds: ['prepare'],
  },
  kv: {
    measures: 'puts, reads, watches, and the longest pause by a snapshot',
    minutes: 1,
    main: 'packages/kv/bench/main.ts',
    builds: ['bundle'],
    nodeFlags: [],
  },
  'replicated-log': {
    measures: 'appends to three members in one process; a full producer table',
    minutes: 2,
    main: 'packages/replicated-log/bench/main.ts',
    nodeFlags: [...fromSources, '--expose-gc'],
  },
  raft: {
    measures: 'three members in one process, with storage in memory',
    main: 'packages/raft/bench/main.ts',
    nodeFlags: [...fromSources, '--expose-gc'],
  },
  log: {
    measures: 'the log on disk compared with bare loops',
    main: 'packages/log/bench/main.ts',
  },
  record: {
    measures: 'encoding and decoding of batches',
    main: 'packages/record/bench/main.ts',
  },
  membership: {
    measures: 'how fast members learn of joins, failures and leaves',
    minutes: 4,
    main: 'packages/membership/bench/main.ts',
  },
};
