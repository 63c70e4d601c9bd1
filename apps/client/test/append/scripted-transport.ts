import { baseSequenceOf, countOf, records } from '@commitlog/record';
import { fixedTimeouts, RestartingTimeouts } from '../../src/append/deadlines.js';
import type { Transport } from '../../src/append/in-flight.js';
import type { SenderSettings } from '../../src/append/pending-appends.js';
import { Sender } from '../../src/append/sender.js';
import type { Appended } from '../../src/public/record.js';
import { SeededRandom, VirtualClock } from './network.js';

interface Sent {
  readonly values: readonly string[];
  readonly sequence: number;
  readonly count: number;
}

/** A transport that only records requests. The test triggers all responses. */
class ScriptedTransport implements Transport {
  batchBytesMax = 2 ** 20;
  refreshLimit?: (onOver: () => void) => void;
  partitionCount: number | undefined;
  isFull = false;
  opens = 0;
  resets = 0;
  readonly sent: Sent[] = [];

  open(): void {
    this.opens += 1;
  }

  send(batch: Buffer): void {
    const values = [...records(batch)].map(({ value }) => `${value}`);
    this.sent.push({ values, sequence: baseSequenceOf(batch), count: countOf(batch) });
  }

  reset(): void {
    this.resets += 1;
  }
}

/** The outcome of an append so far. */
export interface Outcome {
  offset?: number;
  code?: string;
  outcome?: string | undefined;
}

/** What the senders of one client share. */
export function newClient({ isPatient = true } = {}) {
  const clock = new VirtualClock();
  return { clock, timeouts: isPatient ? new RestartingTimeouts(clock) : fixedTimeouts };
}

/** A sender on a transport that the test controls. */
export function openSender(settings: Partial<SenderSettings> = {}, client = newClient({ isPatient: false })) {
  const { clock, timeouts } = client;
  const transport = new ScriptedTransport();
  const sender = new Sender(
    {
      deadlineMs: 1000,
      pendingBytesMax: 16 * 1024 * 1024,
      mode: 'independent',
      isNamed: false,
      settleMs: 0,
      ...settings,
    },
    { transport, clock, timeouts, random: new SeededRandom(1), defer: (work) => clock.after(0, work) },
  );
  let epoch = -1;
  const opened = (): void => {
    epoch += 1;
    sender.opened({ producerId: 7, producerEpoch: epoch, inFlightMax: 64 });
  };
  return { sender, transport, clock, opened };
}

export function outcomeOf(appended: Promise<Appended>): Outcome {
  const told: Outcome = {};
  appended.then(
    ({ offset }) => Object.assign(told, { offset }),
    ({ code, outcome }) => Object.assign(told, { code, outcome }),
  );
  return told;
}
