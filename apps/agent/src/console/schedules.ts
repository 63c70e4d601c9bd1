import { Buffer } from 'node:buffer';
import type { ActionResults, ScheduleAnswer } from '@commitlog/console';
import { bufferOf } from '@commitlog/runtime';
import { createdAgain } from './named-log.js';
import { invalid } from './parameters.js';
import { shownBytes } from './record-forms.js';
import type { ConsoleRequest } from './request.js';

const pageSize = 50;
const shownBytesMax = 4096;

/** One page of the pending entries, or the one whose id is the parameter `id`. @throws ApiError */
export async function scheduleOf({ parameters, session }: ConsoleRequest): Promise<ScheduleAnswer> {
  const { log: name = '', id, after: pageToken = '' } = parameters;
  const page = await session.schedules.list({ name, id: id || undefined, pageToken, pageSize });
  const entries = page.entries.map(({ id: entryId, dueMs, cron, timeZone, key, value }) => ({
    ...{ id: entryId, dueMs: Number(dueMs), cron, timeZone },
    key: shownBytes(bufferOf(key), shownBytesMax),
    value: shownBytes(bufferOf(value), shownBytesMax),
  }));
  return { entries, next: page.nextPageToken, pending: page.pending, problem: page.problem };
}

export async function setEntry(request: ConsoleRequest): Promise<ActionResults['schedule-log']> {
  const { id, after, at, cron, 'time-zone': timeZone, key, value } = request.parameters;
  const name = await targetNameOf(request);
  if (value === undefined) throw invalid('value', 'expected the text of the record');
  const bytes = { key: key === undefined ? undefined : Buffer.from(key), value: Buffer.from(value) };
  return await request.session.schedules.set(name, { id, after, at, cron, timeZone, ...bytes });
}

export async function cancelEntry(request: ConsoleRequest): Promise<ActionResults['unschedule-log']> {
  await request.session.schedules.cancel(await targetNameOf(request), request.parameters.id ?? '');
  return {};
}

/** @throws ApiError `LOG_NOT_FOUND` if another log has taken the name since the page was loaded */
async function targetNameOf({ parameters, session }: ConsoleRequest): Promise<string> {
  const { log: name = '', 'log-id': id } = parameters;
  const found = id === undefined ? undefined : await session.names.find(name, 'current');
  if (found !== undefined && found.id !== id) throw createdAgain(name);
  return name;
}
