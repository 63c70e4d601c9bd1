import { setTimeout as sleep } from 'node:timers/promises';
import type { Commitlog, CommitlogError } from '@commitlog/client';
import type kafkajs from 'kafkajs';
import type { Ledger, Transfer } from './ledger.js';

/** What the clients that transfer money share. */
export interface Bank {
  readonly ledger: Ledger;
  /** Those that take new transfers. */
  accounts: readonly string[];
  /** The numbers of committed transfers. */
  readonly committed: Record<'sdk' | 'kafka', number>;
  isClosed: boolean;
}

/** Short, because an abandoned transaction delays all readers of its accounts this long. */
const kafkaTimeoutMs = 5000;
const retryMs = 100;

/** Every tenth transfer has a condition that fails. Never rejects. */
export async function transferBySdk(client: Commitlog<string>, bank: Bank): Promise<void> {
  while (!bank.isClosed) {
    const transfer = bank.ledger.begin(bank.accounts);
    const parts = transfer.entries.map(({ account: log, value }, at) => ({
      log,
      records: [{ value }],
      expectedOffset: at === 1 && transfer.number % 10 === 0 ? Number.MAX_SAFE_INTEGER : undefined,
    }));
    try {
      await client.transaction(parts);
      bank.ledger.tell(transfer, 'committed');
      bank.committed.sdk += 1;
    } catch (error) {
      const { outcome, code } = error as CommitlogError;
      if (outcome === 'not-applied') bank.ledger.tell(transfer, 'aborted');
      if (code !== 'OFFSET_MISMATCH') await sleep(retryMs);
    }
  }
}

/**
 * Aborts every fourth transfer after its appends, and abandons some. After an error it initializes
 * its producer again, as an application of kafkajs must. Never rejects.
 */
export async function transferByKafka(kafka: kafkajs.Kafka, name: string, bank: Bank): Promise<void> {
  for (let abandoned = 0; !bank.isClosed;) {
    const transactionalId = `${name}-${abandoned}`;
    const producer = kafka.producer({ transactionalId, transactionTimeout: kafkaTimeoutMs, maxInFlightRequests: 1 });
    try {
      await producer.connect();
      while (!bank.isClosed && (await transferOnce(producer, bank.ledger.begin(bank.accounts), bank)));
      // With another id, only the timeout ends the abandoned transaction.
      abandoned += 1;
    } catch {
      await sleep(retryMs);
    } finally {
      // The connections may be broken already.
      await producer.disconnect().catch(() => {});
    }
  }
}

/** @returns false if it has left the transaction open */
async function transferOnce(producer: kafkajs.Producer, transfer: Transfer, bank: Bank): Promise<boolean> {
  const { ledger, committed } = bank;
  // Nothing commits it before the call below.
  ledger.tell(transfer, 'aborted');
  const transaction = await producer.transaction();
  for (const { account: topic, value } of transfer.entries) await transaction.send({ topic, messages: [{ value }] });
  if (transfer.number % 97 === 0) return false;
  if (transfer.number % 4 === 0) {
    await transaction.abort();
    return true;
  }
  ledger.tell(transfer, 'unknown');
  await transaction.commit();
  ledger.tell(transfer, 'committed');
  committed.kafka += 1;
  return true;
}
