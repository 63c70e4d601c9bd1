/**
 * The timeline of a Raft group as a web page, from a file or live.
 *
 * @packageDocumentation
 */
export { connectSources, type LivePageAddress } from './page/connect-sources.js';
export { type LivePageInit, livePage, type TimelinePageInit, timelinePage } from './page/page.js';
export type { TraceEvent } from './trace/event.js';
export { traceOfEventStream } from './trace/event-stream.js';
export { TraceError } from './trace/parse.js';
