import { ApiError } from '@commitlog/api';
import type { ActionResults } from '@commitlog/console';
import type { ConsoleRequest } from './request.js';

const pageLogs = 1000;

/**
 * Replays the dead letters of a group's next log that has some. The parameter `after` is the name
 * of the log before it, and then a space and the coordinator's `next` if the log is unfinished.
 */
export async function replayGroup(request: ConsoleRequest): Promise<ActionResults['replay-group']> {
  const { parameters, context, services, session } = request;
  const { groupsService } = services;
  const { group = '', after: continuation = '' } = parameters;
  session.permissions.requireGroup('admin', group);
  const [after = '', ...within] = continuation.split(' ');
  const page = await groupsService.describeGroup({ group, after, limit: pageLogs, omitsLag: true }, context);
  const at = page.logs.findIndex(({ deadLetterLog }) => deadLetterLog !== undefined);
  if (at === -1 && within.length > 0) {
    const message = 'a log or its dead-letter log was deleted during the replay: undelete it, and replay again';
    throw new ApiError('LOG_NOT_FOUND', message);
  }
  if (at === -1) return { replayed: 0, ...(page.next !== '' && { next: page.next }) };
  const { log, deadLetterLog } = page.logs[at]!;
  // The coordinator knows what the subject may do. The visitor's token may allow less.
  session.require('consume', deadLetterLog!);
  session.require('produce', log);
  const wanted = { group, log, isToSource: parameters['to-source'] === 'true', after: within.join(' ') };
  const { replayed, waiting, skipped, warnings, next: rest } = await groupsService.replayDeadLetters(wanted, context);
  const following = at === page.logs.length - 1 ? page.next : log;
  const next = rest === '' ? following : `${page.logs[at - 1]?.log ?? after} ${rest}`;
  return {
    replayed: Number(replayed),
    ...(waiting > 0n && { waiting: Number(waiting) }),
    ...(skipped > 0n && { skipped: Number(skipped) }),
    ...(warnings.length > 0 && { warnings }),
    ...(next !== '' && { next }),
  };
}
