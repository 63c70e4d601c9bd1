/**
 * Delivers scheduled records into their log, each exactly once and never early.
 *
 * @packageDocumentation
 */

export { type Change, requireChange, scheduleLimits } from './changes.js';
export type { ScheduleLog, Target, TargetLog, WritableLog } from './logs.js';
export { type ListedEntry, type ListOptions, Scheduler } from './scheduler.js';
export type { ValueBudget } from './values.js';
