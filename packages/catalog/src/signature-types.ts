/** The settings, components and results that the signatures in `index.ts` name. */

export type { SystemCatalogComponents } from './catalog.js';
export type { NodeState, Zones } from './placement/placement.js';
export type { PlacerComponents, PlacerInit } from './placer.js';
export type {
  Cancellation,
  ChangeOptions,
  CreateOptions,
  DeletedLog,
  FindOptions,
  NameOptions,
  OpenedLog,
  OpenOptions,
} from './records/catalog-types.js';
export type { PendingSeal } from './records/pending-seals.js';
