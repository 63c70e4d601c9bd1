import { defaultLog } from '@commitlog/api';
import type { CatalogLog } from '@commitlog/catalog';

/** What follows from the name of a log, without a lookup. */
export interface LogTraits {
  /**
   * Only for the cluster's own log: as much of its record as requests need. Every node
   * stores that log, and finds it without the catalog. It is never deleted, closed or forked, so
   * clients get neither an id nor a revision for it.
   */
  readonly fixed?: CatalogLog;
  /** Whether clients choose the node themselves, and expect `NOT_LEADER` from the others. */
  readonly isRoutedByClients: boolean;
}

const ofDefault: LogTraits = {
  fixed: {
    ...{ id: defaultLog, name: defaultLog, group: defaultLog, state: 'active', createdMs: 0 },
    settings: { replicas: 1, retention: {} },
  },
  isRoutedByClients: true,
};
const ofOthers: LogTraits = { isRoutedByClients: false };

/** @param name empty means `default` */
export function traitsOf(name: string): LogTraits {
  return name === '' || name === defaultLog ? ofDefault : ofOthers;
}
