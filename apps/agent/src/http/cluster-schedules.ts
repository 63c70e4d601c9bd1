import type { Broker, Session } from '@commitlog/broker';
import type { Caller, ScheduleStore } from '@commitlog/http';
import type { Clock } from '@commitlog/runtime';
import { httpCaller } from '../security/http-access.js';
import { requestMsMax } from './cluster-streams.js';
import { withStreamErrors } from './stream-errors.js';

/** The schedules of the cluster's logs, for the HTTP gateway. */
export function clusterSchedules(broker: Pick<Broker, 'session'>, clock: Clock): ScheduleStore {
  const inSession = <T>(caller: Caller, work: (session: Session) => Promise<T>): Promise<T> =>
    withStreamErrors(() => work(broker.session(httpCaller(caller, clock.wallMs() + requestMsMax))));
  return {
    contentTypeOf: (name, caller) => inSession(caller, ({ schedules }) => schedules.contentTypeOf(name)),
    set: (name, entry, caller) => inSession(caller, ({ schedules }) => schedules.set(name, entry)),
    cancel: (name, id, caller) => inSession(caller, ({ schedules }) => schedules.cancel(name, id)),
    async list(name, wanted, caller) {
      const page = await inSession(caller, ({ schedules }) => schedules.list({ name, ...wanted }));
      return { ...page, entries: page.entries.map((entry) => ({ ...entry, dueMs: Number(entry.dueMs) })) };
    },
  };
}
