/**
 * The web console, and the types of the answers that it expects from a node.
 *
 * @packageDocumentation
 */

export type {
  ActionResults,
  GroupAnswer,
  GroupsAnswer,
  LogAnswer,
  LogsAnswer,
  Losses,
  LossesAnswer,
  NodesAnswer,
  RecordsAnswer,
  ScheduleAnswer,
  SearchAnswer,
  SearchedRange,
  ShownBytes,
  ShownCompaction,
  ShownCursor,
  ShownGroup,
  ShownJob,
  ShownLog,
  ShownNode,
  ShownRecord,
  ShownSettings,
  ShownStorage,
  ShownTransaction,
  TransactionsAnswer,
  ValuesAnswer,
} from './answers.js';
export { consolePage } from './console-page.js';
