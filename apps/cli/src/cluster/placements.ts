import { once } from 'node:events';
import { ApiError, manyLogsV1 } from '@commitlog/api';
import type { Placement } from '../presentation/log-descriptions.js';
import type { Admin } from './admin.js';

/** How long a description waits for a server that does not respond. */
const timeoutMs = 2000;

/**
 * Asks each server once about all partitions of a log, because it knows only the leaders of those
 * that it stores. Waits for no further answer once each leader has answered for itself.
 *
 * @returns by the numbers of the partitions; `undefined` where no server has said anything
 */
export async function placementsOf(
  wholeLog: string,
  admin: Pick<Admin, 'servers' | 'serviceAt'>,
): Promise<readonly (Placement | undefined)[]> {
  const asked = new Set<string>();
  const answered = new Set<string | undefined>();
  const latest: manyLogsV1.LogLocation[] = [];
  const confirmed = new AbortController();
  const isConfirmed = ({ serverIds, leaderId, term }: manyLogsV1.LogLocation): boolean =>
    serverIds.length === 0 || (term > 0n && answered.has(leaderId));
  const ask = async (address: string): Promise<void> => {
    if (address === '' || asked.has(address)) return;
    asked.add(address);
    const answer = await admin
      .serviceAt(address, manyLogsV1.ManyLogsDefinition)
      .locateLogs({ wholeLog, logs: [], forAppend: false }, { timeoutMs })
      .catch((error: unknown) => (error instanceof ApiError ? undefined : Promise.reject(error)));
    if (answer === undefined || confirmed.signal.aborted) return;
    answered.add(answer.servers.find(({ rpcAddr }) => rpcAddr === address)?.id);
    for (const [at, location] of answer.logs.entries()) {
      if (location.error === undefined && isNewer(location, latest[at])) latest[at] = location;
    }
    if (latest.length > 0 && latest.every(isConfirmed)) confirmed.abort();
    else await Promise.all(answer.servers.map(({ rpcAddr }) => ask(rpcAddr)));
  };
  await Promise.race([once(confirmed.signal, 'abort'), Promise.all(admin.servers.map(ask))]);
  // In term 0, the leader is a guess.
  return latest.map(({ serverIds, leaderId, term, inSync }) => ({
    servers: serverIds.toSorted(),
    leader: term > 0n && leaderId !== '' ? leaderId : null,
    inSync: inSync?.ids.toSorted() ?? null,
  }));
}

function isNewer(location: manyLogsV1.LogLocation, known: manyLogsV1.LogLocation | undefined): boolean {
  if (known === undefined || location.term > known.term) return true;
  return location.term === known.term && (known.leaderId === '' || location.inSync !== undefined);
}
