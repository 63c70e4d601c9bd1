import { LogProducer, type ProducerSender } from '../append/log-producer.js';
import type { ClientScope, LogScope } from '../connection/scopes.js';
import { closed, writesFailed } from '../failures.js';
import type { Codec } from '../public/codec.js';
import type { Producer, ProducerSettings } from '../public/producer.js';
import type { Appended, AppendedBatch } from '../public/record.js';
import { senderSettingsOf } from './call-options.js';
import { findPartitions } from './partitions.js';

export interface ProducerInit<T> {
  /** The name of the log. */
  readonly log: string;
  readonly name: string | undefined;
  readonly codec: Codec<T>;
}

export function producerOf<T, One extends Appended, Many extends One | readonly One[]>(
  { log, name, codec }: ProducerInit<T>,
  { sender, release }: { readonly sender: ProducerSender<One, Many>; readonly release: () => void },
  { components: { clock, reportUnlessSeen } }: ClientScope,
): LogProducer<T, One, Many> {
  return new LogProducer(name, {
    sender,
    codec,
    clock,
    reportUnlessSeen: (error) => reportUnlessSeen?.(writesFailed(log, error)) ?? (() => {}),
    onOver: release,
  });
}

/** The producer of a handle. As its other appends do, it begins with the sender of a plain log. */
export function handleProducer<T>(settings: ProducerSettings, codec: Codec<T>, scope: LogScope): Producer<T> {
  const how = senderSettingsOf(settings);
  if (scope.isClosedToHandles) throw closed('the log', { outcome: 'not-applied' });
  const { name } = settings;
  const plain = scope.openSender(name, how);
  const releases = [plain.release];
  const release = (): void => {
    for (const each of releases.splice(0)) each();
  };
  const init = { log: scope.init.log, name, codec };
  const producer = producerOf<T, Appended, AppendedBatch>(init, { sender: plain.sender, release }, scope.client);
  releases.push(scope.addProducer(producer));
  plain.sender.findPartitions = async () => {
    const partitions = await findPartitions(scope);
    return (passOn) => {
      const opened = partitions.openSenders(name, how);
      releases.push(opened.release);
      producer.continueWith(opened.sender, passOn);
    };
  };
  return producer;
}
