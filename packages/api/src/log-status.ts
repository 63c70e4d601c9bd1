/** The values of `LogWait.reason`. */
export type WaitReason =
  | 'retry'
  | 'postponed'
  | 'delay'
  | 'paused'
  | 'group-paused'
  | 'unfinished'
  | 'unsaved-progress'
  | 'max-handlers'
  | 'dead-letter'
  | 'letter-search'
  | 'crash-search'
  | 'handover'
  | 'rate'
  | 'ancestor';

const explanations: Readonly<Record<WaitReason, string>> = {
  retry: 'a failed record is not due for its next attempt yet',
  postponed: 'the handler has postponed a record with retryLater',
  delay: "its next record is younger than the consumer's delay",
  paused: 'the program has paused it',
  'group-paused': 'an operator has paused it, until `commitlog group resume GROUP`',
  unfinished: 'it has the maximum number of unfinished keys or records',
  'unsaved-progress': 'the cluster has not saved its progress',
  'max-handlers': 'other logs use all handlers of the consumer (maxHandlers)',
  'dead-letter': 'a dead letter cannot be written',
  'letter-search': 'the consumer must first read its last dead letters',
  handover: 'some keys wait for jobs that still run in a former owner or in a replay',
  rate: 'its keys have used up their rate (concurrency.rate)',
  'crash-search': 'a record that may have ended a process runs alone',
  ancestor: 'the group must first process earlier records of its keys',
};

const errorCharactersMax = 500;

/** From this number of failed attempts on, a record counts as failing. */
export const failingAttemptsMin = 10;

/** Maximum length of `HeldLog.retry_errors`. */
export const retryErrorsMax = 100;

/** Why a log waits, for people. An unknown reason is returned as it is. */
export function explainWait({
  reason,
  ancestor,
  error,
}: {
  readonly reason: string;
  readonly ancestor?: string | undefined;
  readonly error?: string | undefined;
}): string {
  const explanation = Object.hasOwn(explanations, reason) ? explanations[reason as WaitReason] : reason;
  return `${explanation}${ancestor === undefined ? '' : ` in ${ancestor}`}${error === undefined ? '' : `: ${error}`}`;
}

/** Cuts a text to the length of `RecordFailure.error`. */
export function cutErrorText(text: string): string {
  return text.length <= errorCharactersMax ? text : `${text.slice(0, errorCharactersMax - 1)}…`;
}
