import type { TransactionState, TransactionStatus } from '@commitlog/groups';
import { errorCodes, type Handlers, KafkaError } from '@commitlog/kafka';
import { Pace } from '@commitlog/runtime';
import type { KafkaClient } from './client.js';
import { GroupCalls, type GroupComponents } from './group-calls.js';
import { byTopic, partitionOfLog } from './partition-logs.js';

const stateNames: Readonly<Record<TransactionState, string>> = {
  empty: 'Empty',
  open: 'Ongoing',
  committing: 'PrepareCommit',
  aborting: 'PrepareAbort',
  committed: 'CompleteCommit',
  aborted: 'CompleteAbort',
};
const states = Object.keys(stateNames) as readonly TransactionState[];
/** Kafka has two more states, which no id has here. */
const knownNames: ReadonlySet<string> = new Set([...Object.values(stateNames), 'Dead', 'PrepareEpochFence']);

/** Lists and describes the transactional ids that a client may see. */
export function transactionAdministrationHandlers(client: KafkaClient, components: GroupComponents): Handlers {
  const calls = new GroupCalls(client, components);
  const pace = new Pace({ clock: components.clock, signal: client.caller.signal });
  const { permissions } = client.session;

  const listed = async (stateFilters: readonly string[]): Promise<readonly TransactionStatus[]> => {
    const wanted = states.filter((state) => stateFilters.length === 0 || stateFilters.includes(stateNames[state]));
    return (await calls.listingCoordinator()?.transactions.list(wanted)) ?? [];
  };

  /** Leaves out the logs that the client may not know. */
  const topicsOf = async ({ logs }: TransactionStatus) => {
    const located = [];
    for (const { name } of logs) {
      await pace.next();
      const partition = permissions.may('any', name) && partitionOfLog(name, await client.session.names.parentOf(name));
      if (partition) located.push(partition);
    }
    return byTopic(located, () => ({})).map(({ name: topic, partitions }) => ({
      topic,
      partitions: partitions.map(({ partitionIndex }) => partitionIndex),
    }));
  };

  return {
    async ListTransactions({ stateFilters, producerIdFilters }) {
      try {
        const producerIds = new Set(producerIdFilters);
        const transactionStates = [];
        for (const { id, producerId, state } of await listed(stateFilters)) {
          if (!pace.tryNext()) await pace.next();
          if ((producerIds.size > 0 && !producerIds.has(producerId)) || !permissions.mayUseGroup('describe', id))
            continue;
          transactionStates.push({ transactionalId: id, producerId, transactionState: stateNames[state] });
        }
        return { unknownStateFilters: stateFilters.filter((name) => !knownNames.has(name)), transactionStates };
      } catch (error) {
        calls.errorOf(error);
        // After COORDINATOR_NOT_AVAILABLE, Java's client would not try again.
        return { errorCode: errorCodes.COORDINATOR_LOAD_IN_PROGRESS };
      }
    },

    async DescribeTransactions({ transactionalIds }) {
      const described = Array.from(new Set(transactionalIds), async (transactionalId) => ({
        transactionalId,
        ...(await calls.runForTransaction(transactionalId, 'describe', async (transactions) => {
          const status = await transactions.describe(transactionalId);
          if (status === undefined) {
            throw new KafkaError('TRANSACTIONAL_ID_NOT_FOUND', `there is no transactional id "${transactionalId}"`);
          }
          return {
            transactionState: stateNames[status.state],
            transactionTimeoutMs: status.timeoutMs,
            transactionStartTimeMs: status.startedMs ?? -1,
            producerId: status.producerId,
            producerEpoch: status.epoch,
            topics: await topicsOf(status),
          };
        })),
      }));
      return { transactionStates: await Promise.all(described) };
    },
  };
}
