/** Converts the options of calls to a log or a partitioned log. */
import type { SenderSettings } from '../append/pending-appends.js';
import type { LogScope } from '../connection/log-scope.js';
import { readOptions } from '../public/options.js';
import type { ProducerSettings } from '../public/producer.js';
import type { AppendOptions } from '../public/record.js';

/** Checks the settings of a producer, and returns those of its senders. */
export function senderSettingsOf(
  settings: ProducerSettings,
  { components }: LogScope,
): Pick<SenderSettings, 'mode' | 'isNamed' | 'settleMs'> {
  const { settle } = readOptions('producer', settings, components);
  return { mode: 'stream', isNamed: settings.name !== undefined, settleMs: settle };
}

export function hasRecordOptions({ key, headers, producerTimeMs }: AppendOptions): boolean {
  return key !== undefined || headers !== undefined || producerTimeMs !== undefined;
}
