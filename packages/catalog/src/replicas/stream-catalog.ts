import type { Catalog, CatalogEntry, CatalogLog, LogStream } from '../records/catalog-types.js';

/** The catalog under the names that release `2df7f95f` has in `node.logs.streams`. */
export interface StreamCatalog {
  /** As `catalog.find`, but also finds a deleted log that has forks. */
  find(name: string, options: { readonly isCurrent: boolean }): Promise<CatalogEntry | undefined>;
  /** As `catalog.recent`. */
  recent(name: string): CatalogLog | undefined;
  /** As `catalog.isNamed`. */
  isNamed(log: CatalogLog): Promise<boolean>;
  /** As `catalog.findById`. */
  read(id: string): Promise<CatalogEntry | undefined>;
  /** As `catalog.openStream`. */
  create(name: string, stream: LogStream): ReturnType<Catalog['openStream']>;
  /** As `catalog.showStream`. */
  show(id: string): Promise<void>;
}

/** @param self the id of this node, which leads a new log with content at first */
export function streamCatalogOf(self: string, catalog: Catalog): StreamCatalog {
  return {
    find: (name, { isCurrent }) => catalog.find(name, { isCurrent, hasForksOnly: true, hasExpired: false }),
    recent: (name) => catalog.recent(name),
    isNamed: (log) => catalog.isNamed(log),
    read: (id) => catalog.findById(id),
    create: (name, stream) => catalog.openStream(name, stream, { first: self }),
    show: (id) => catalog.showStream(id),
  };
}
