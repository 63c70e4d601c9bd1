import type { Mutant } from '@commitlog/simulation/mutants';
import { archiveMutants } from './archive-mutants.js';
import { damageMutants } from './damage-mutants.js';
import { fullNodeMutants } from './full-node-mutants.js';
import { growthMutants } from './growth-mutants.js';
import { transactionMutants } from './transaction-mutants.js';

/**
 * Planted bugs in the catalog, the placement and the replicas of logs, and in the Raft groups of a
 * node. Their patches name files below the root of the repository.
 */
export const mutants: readonly Mutant[] = [
  ...archiveMutants,
  ...damageMutants,
  ...fullNodeMutants,
  ...growthMutants,
  ...transactionMutants,
  {
    name: 'in-sync-while-it-answers',
    trap: 'a follower answers heartbeats but stores nothing, and the status lets another node fail',
    patches: [
      {
        file: 'packages/raft/src/core/in-sync.ts',
        find: ' && isWithin(lagTimeoutsMax, completeAtMs)',
        replace: '',
      },
    ],
  },
  {
    name: 'slow-disk-counts-as-hung',
    trap: 'a leader hands over after a long write, although all disks are equally slow',
    patches: [
      {
        file: 'packages/raft/src/core/patience.ts',
        find: 'Math.min(this.#writeMs, node.diskSilentMs) >=',
        replace: 'this.#writeMs >=',
      },
    ],
  },
  {
    name: 'election-outruns-its-votes',
    trap: 'a new election begins while the votes of the last one are being written',
    patches: [
      {
        file: 'packages/raft/src/core/election.ts',
        find: 'return leader === null && writes.hasHardState;',
        replace: 'return false;',
      },
    ],
  },
  {
    name: 'links-of-followers-unchecked',
    trap: 'two followers cannot reach each other, and the status lets their leader fail',
    patches: [
      {
        file: 'packages/cluster/src/health/followers.ts',
        find: 'if (unreachable.length > 0) {',
        replace: 'if (unreachable.length < 0) {',
      },
    ],
  },
  {
    name: 'lost-replica-created-again',
    trap: 'a replica whose directory is missing is created again, and votes without its promises',
    patches: [
      {
        file: 'packages/catalog/src/replicas/replica-opener.ts',
        find: 'create: isNew,',
        replace: 'create: true,',
      },
    ],
  },
  {
    name: 'shortage-starts-no-run',
    trap: 'the replaced values of a few keys fill a small disk',
    patches: [
      {
        file: 'packages/replicated-log/src/space/disk-space.ts',
        find: 'return disk.uncompactedBytes >= roomOf(disk);',
        replace: 'return false;',
      },
    ],
  },
  {
    name: 'founded-without-gone-nodes',
    trap: 'while one of three nodes is gone, a new group has a single voter',
    patches: [
      {
        file: 'packages/catalog/src/placement/placement.ts',
        find: 'const safeVoters = 3;',
        replace: 'const safeVoters = 1;',
      },
    ],
  },
  {
    name: 'healthy-with-one-copy',
    trap: 'the cluster calls itself healthy while logs have fewer voters than their settings ask for',
    patches: [
      {
        file: 'packages/catalog/src/placement/logs-health.ts',
        find: '< promisedVoters(log.settings.replicas, nodes);',
        replace: '< promisedVoters(1, nodes);',
      },
    ],
  },
  {
    name: 'ready-before-repair',
    trap: 'a node with a new disk is ready before its lost replicas are replaced',
    patches: [
      {
        file: 'packages/catalog/src/replicas/awaited-groups.ts',
        find: 'const isComplete = !this.#hasForgotten && (await this.#with.isComplete());',
        replace: 'const isComplete = true;',
      },
    ],
  },
  {
    name: 'creation-not-noted',
    trap: 'the catalog does not know that a replica was created, so that each start creates it',
    patches: [
      {
        file: 'packages/catalog/src/replicas/replica-opener.ts',
        find: 'const noted = await (isCopied ? this.arrival.insistOn(note) : note());',
        replace: 'const noted = { disk };',
      },
    ],
  },
  {
    name: 'new-replica-never-written',
    trap: 'a new replica takes part before its files are on the disk',
    patches: [
      { file: 'packages/catalog/src/replicas/replica-opener.ts', find: ': files.settle()', replace: ': undefined' },
    ],
  },
  {
    name: 'founded-twice',
    trap: 'two nodes make a log active at the same time, and found its group with different members',
    patches: [
      {
        file: 'packages/catalog/src/catalog.ts',
        find: 'transaction: { if: [{ key: keys.log(id), modRevision: found.revision }], do: operations },',
        replace: 'transaction: { do: operations },',
      },
    ],
  },
  {
    name: 'left-while-it-votes',
    trap: 'the leader reports that a replica has left before its group has agreed on that',
    patches: [
      {
        file: 'packages/catalog/src/replicas/group-changes.ts',
        find: "if (replica.state === 'wanted' || replica.state === 'left' || present.has(memberOf(replica))) continue;",
        replace: "if (replica.state === 'wanted' || replica.state === 'left') continue;",
      },
    ],
  },
  {
    name: 'failed-replica-stays-closed',
    trap: 'a replica that has failed is not opened again',
    patches: [
      {
        file: 'packages/catalog/src/replicas/hosted-log.ts',
        find: "if (this.#open?.log.member.state === 'failed') await this.#close();",
        replace: '',
      },
    ],
  },
  {
    name: 'forgotten-replica-stays-open',
    trap: 'a removed node that is added again keeps its old replicas open, and cannot open new ones',
    patches: [
      {
        file: 'packages/catalog/src/replicas/hosted-log.ts',
        find: 'if (this.#open !== undefined && (await this.#isForgotten(this.#open.replica))) await this.#close();',
        replace: '',
      },
    ],
  },
  {
    name: 'left-replica-keeps-its-data',
    trap: 'the catalog forgets a replica whose directory was not deleted',
    patches: [
      {
        file: 'packages/catalog/src/replicas/hosted-log.ts',
        find: 'await deleteDirectory(this.#opener.directoryOf(replica), files);',
        replace: '',
      },
    ],
  },
  {
    name: 'deleted-log-purged-at-once',
    trap: 'the data of a deleted log is not kept for a day',
    patches: [
      {
        file: 'packages/catalog/src/logs/purges.ts',
        find: 'deletedMs + this.#init.keepDeletedMs',
        replace: 'deletedMs',
      },
    ],
  },
  {
    name: 'purged-log-forgotten-too-early',
    trap: 'a purged log disappears from the catalog, and a node that was down keeps its data',
    patches: [
      {
        file: 'packages/catalog/src/logs/purges.ts',
        find: 'return replicas.length === 0 && log.carrier === undefined;',
        replace: "return log.state === 'purged' || (replicas.length === 0 && log.carrier === undefined);",
      },
    ],
  },
  {
    name: 'change-without-conditions',
    trap: 'a log that is undeleted at the same time is purged, or two changes of its replicas overlap',
    patches: [
      {
        file: 'packages/catalog/src/records/catalog-records.ts',
        find: '    if: [\n      { key, modRevision: revision },\n      ...replicas.map(({ replica, revision: modRevision }) => ({ key: keys.replica(replica), modRevision })),\n    ],\n',
        replace: '',
      },
    ],
  },
  {
    name: 'gone-node-never-replaced',
    trap: 'the replicas of a node that does not return stay there',
    patches: [
      {
        file: 'packages/catalog/src/placement/placement.ts',
        find: "replace(view, ['removed', 'gone']) ??",
        replace: "replace(view, ['removed']) ??",
      },
    ],
  },
  {
    name: 'drained-node-keeps-its-logs',
    trap: 'a drained node gives away nothing',
    patches: [
      {
        file: 'packages/catalog/src/placement/placement.ts',
        find: "    replace(view, ['draining']) ??\n",
        replace: '',
      },
    ],
  },
  {
    name: 'two-replicas-on-one-node',
    trap: 'a node gets a second replica of a log, which it cannot open',
    patches: [
      {
        file: 'packages/catalog/src/placement/placement.ts',
        find: 'return nodesIn(nodes, wanted).filter((node) => !taken.has(node));',
        replace: 'return nodesIn(nodes, wanted);',
      },
    ],
  },
  {
    name: 'new-node-gets-no-share',
    trap: 'replicas never move to nodes that have fewer',
    patches: [
      {
        file: 'packages/catalog/src/placer.ts',
        find: 'if (isDue) await this.#balance(limit);',
        replace: '',
      },
    ],
  },
  {
    name: 'wiped-voter-never-replaced',
    trap: 'a node with a new disk does not vote again in the groups of the cluster',
    patches: [
      {
        file: 'packages/cluster/src/members/reconcile.ts',
        find: '    swapWipedDisk(view, settings) ??\n',
        replace: '',
      },
    ],
  },
  {
    name: 'change-of-the-catalog-missed',
    trap: 'a node that reads the catalog misses the changes that follow at once',
    patches: [
      {
        file: 'packages/catalog/src/catalog.ts',
        find: 'from ??= page.revision + 1;',
        replace: 'from ??= page.revision + 5;',
      },
    ],
  },
  {
    name: 'frozen-log-appended-to',
    trap: 'a shared group accepts appends to a log that moves out of it',
    patches: [
      {
        file: 'packages/replicated-log/src/append/append-rules.ts',
        find: "if (log.isFrozen?.() === true) return { kind: 'refuse', error: frozen() };",
        replace: '',
      },
    ],
  },
  {
    name: 'moved-without-producers',
    trap: 'a log that moves out of a shared group forgets the batches of its producers',
    patches: [
      {
        file: 'packages/replicated-log/src/copies/moved-log.ts',
        find: '{ ...state, start,',
        replace: '{ ...state, requests: undefined, producers: Buffer.alloc(0), start,',
      },
      {
        file: 'packages/replicated-log/src/copies/moved-log.ts',
        find: "import type { Buffer } from 'node:buffer';",
        replace: '',
      },
    ],
  },
  {
    name: 'founder-without-the-records',
    trap: 'only one founder of a moving log copies its records, and the others found an empty log',
    patches: [
      {
        file: 'packages/catalog/src/replicas/replica-opener.ts',
        find: 'isNew && log.carrier !== undefined',
        replace: 'isNew && log.carrier !== undefined && founders?.[0] === memberOf(replica)',
      },
    ],
  },
  {
    name: 'released-before-the-move',
    trap: 'a shared group removes the batches of a log before its new group has them',
    patches: [
      {
        file: 'packages/catalog/src/replicas/arrival.ts',
        find: 'await copy.begin();',
        replace: 'await copy.begin(); if (carrier.member.isLeader) await log.freeze().then(() => log.release());',
      },
    ],
  },
  {
    name: 'purged-log-stays-in-its-group',
    trap: 'the batches of a small log stay in the shared group after the log has left',
    patches: [
      {
        file: 'packages/catalog/src/replicas/departures.ts',
        find: 'return await group.carried(id).release();',
        replace: 'return;',
      },
    ],
  },
  {
    name: 'lifted-limit-applied',
    trap: 'a node removes records by a limit that only its old copy of the catalog still has',
    patches: [
      {
        file: 'packages/catalog/src/replicas/replica-opener.ts',
        find: 'if (log.isCarrier && id === log.id) return true;',
        replace: 'if (policy) return true;',
      },
    ],
  },
  {
    name: 'trim-of-an-earlier-log',
    trap: 'a node trims the log that has the name in its old copy of the catalog',
    patches: [
      {
        file: 'packages/broker/src/routing/log-router.ts',
        find: 'const found = await this.locate(name, caller, { logId, isCurrent: true, freesSpace: true });',
        replace: 'const found = await this.locate(name, caller, { logId, freesSpace: true });',
      },
    ],
  },
  {
    name: 'deletion-forgotten-at-the-start',
    trap: 'a node that has just started accepts appends to a log that was deleted long ago',
    patches: [
      {
        file: 'packages/catalog/src/replicas/node-logs.ts',
        find: '#isCatchingUp = true;',
        replace: '#isCatchingUp = false;',
      },
    ],
  },
  {
    name: 'append-past-the-seal',
    trap: 'a leader that is cut off from the catalog accepts appends to a deleted log',
    patches: [
      {
        file: 'packages/broker/src/requests/admission.ts',
        find: 'if (isSealed(log, expectedMetadata))',
        replace: 'if (false)',
      },
    ],
  },
  {
    name: 'read-past-the-seal',
    trap: 'a node that is cut off from the catalog answers a linearizable read from a deleted log',
    patches: [
      {
        file: 'packages/broker/src/routing/name-watch.ts',
        find: 'if (isSealed(log, replica.metadata))',
        replace: 'if (false)',
      },
    ],
  },
  {
    name: 'answered-before-the-seal',
    trap: 'a deletion is answered at once, and the leader of the catalog seals the log later',
    patches: [
      {
        file: 'packages/catalog/src/catalog.ts',
        find: 'async (seal) => await this.#with.completeSeal?.(seal)',
        replace: 'async () => true',
      },
    ],
  },
  {
    name: 'broken-stream-called-a-refusal',
    trap: 'a node loses the stream to the leader, and tells its client that nothing was appended',
    patches: [
      {
        file: 'packages/broker/src/requests/forwarder.ts',
        find: "new ApiError('OUTCOME_UNKNOWN', message)",
        replace: "new ApiError('NO_LEADER', message)",
      },
    ],
  },
  {
    name: 'slept-through-a-restart',
    trap: "a follower sleeps through the restart of its leader's node, and waits for a leader without end",
    patches: [
      {
        file: 'packages/raft/src/driver/neighbours.ts',
        find: 'if (hasRestarted) this.#events.restarted(node);\n    if (hasRestarted || isBack) this.#events.changed(node);',
        replace: 'if (isBack) this.#events.changed(node);',
      },
    ],
  },
  {
    name: 'refused-when-busy',
    trap: 'a log without room refuses a batch, and later ones pass',
    patches: [{ file: 'packages/broker/src/append/wait.ts', find: "code !== 'OVERLOADED'", replace: 'true' }],
  },
  {
    name: 'refused-during-a-move',
    trap: 'a log that moves or changes its leader refuses a batch, and later ones pass',
    patches: [
      {
        file: 'packages/broker/src/append/wait.ts',
        find: "needsLeader ? waitsFor !== 'leader' :",
        replace: 'needsLeader ? true :',
      },
    ],
  },
  {
    name: 'elected-because-slow',
    trap: 'the timers of a group expire while its messages wait on a starved node, and it elects',
    patches: [
      {
        file: 'packages/raft/src/core/core.ts',
        find: 'raft.patience.tick(input.node,',
        replace: 'raft.patience.tick(undefined,',
      },
    ],
  },
  {
    name: 'silent-during-a-long-turn',
    trap: 'a starved node sends its heartbeats only with its timer, and counts as lost',
    patches: [
      {
        file: 'packages/raft/src/driver/host.ts',
        find: 'this.#clock.monotonicMs() >= this.#heartbeatLateAtMs',
        replace: 'this.#heartbeatLateAtMs < 0',
      },
    ],
  },
  {
    name: 'acknowledged-before-the-sync',
    trap: 'a batch counts as durable when it is written, and all nodes lose power',
    patches: [
      {
        file: 'packages/log/src/writer.ts',
        find: 'const durable = activeFile.commit(batches, bytes);',
        replace: 'const durable = Promise.resolve();',
      },
    ],
  },
];
