import type { Agent } from '@commitlog/agent';
import { encodeBatch } from '@commitlog/record';

type Coordinator = Agent['node']['groups']['transactions'];
type Producer = Parameters<Coordinator['end']>[0];

/** An open transaction, as a Kafka client would leave it. */
export interface OpenTransaction {
  readonly coordinator: Coordinator;
  readonly producer: Producer;
}

/** Begins a transaction, and appends its id as a record to each log. They must have leaders. */
export async function openTransaction(
  agents: Iterable<Agent>,
  id: string,
  names: readonly string[],
): Promise<OpenTransaction> {
  const nodes = Array.from(agents, ({ node }) => node);
  const { groups, logs } = nodes.find(({ system }) => system.isLeader)!;
  const request = { id, subject: 'shop', timeoutMs: 600_000 };
  const producer = { ...request, ...(await groups.transactions.init(request)) };
  const { producerId, epoch: producerEpoch, subject } = producer;
  for (const name of names) {
    const logId = name === 'default' ? name : (await logs.catalog.find(name, { isCurrent: true }))!.log.id;
    await groups.transactions.addLogs(producer, [{ name, id: logId }]);
    const replicas = nodes.map((node) => (name === 'default' ? node.log : node.logs.replicas.ledLog(logId)?.log));
    const batch = encodeBatch([{ value: Buffer.from(id) }], { producerId, producerEpoch, baseSequence: 0 });
    await replicas
      .find((replica) => replica?.member.isLeader)!
      .append(batch, { subject, registersProducer: true, isTransactional: true });
  }
  return { coordinator: groups.transactions, producer };
}
