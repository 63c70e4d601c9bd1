import type { AppendChain } from '@commitlog/replicated-log';
import type { AppendPolicy } from '../append/policy.js';
import type { Append } from '../append/queue.js';
import { type Obstacle, obstacleOf } from '../append/wait.js';
import type { WaitReason } from '../calls/append-types.js';
import type { Caller } from '../calls/call.js';
import type { Appender, WantedLog } from '../routing/routes.js';
import type { Admission } from './admission.js';
import type { ForwardingStream } from './forwarder.js';

/** What all kinds of append share: how they find their log, and what can be in their way. */
export abstract class RoutedAppend<Result> implements Append<Result> {
  abstract readonly policy: AppendPolicy;
  abstract readonly bytes: number;
  readonly log: string;
  readonly caller: Caller;
  hasProducer = false;
  needsPrevious = false;
  protected readonly wanted: WantedLog;
  protected readonly admission: Admission;

  constructor(log: string, wanted: WantedLog, caller: Caller, admission: Admission) {
    this.log = log;
    this.wanted = wanted;
    this.caller = caller;
    this.admission = admission;
  }

  get waitsFor(): AppendPolicy['waitsFor'] {
    return this.policy.waitsFor;
  }

  known(): Appender | undefined {
    return this.admission.knownAppender(this.log, this.caller, this.wanted);
  }

  search(onWait: (reason: WaitReason) => void): Promise<Appender> {
    return this.admission.appenderOf(this.log, this.caller, this.wanted, onWait);
  }

  streamTo(_node: string): ForwardingStream | undefined {
    return undefined;
  }

  obstacleBefore(appender: Appender): Obstacle | undefined {
    return appender.replica === undefined ? this.streamTo(appender.node)?.obstacle : this.admission.fenceOf(appender);
  }

  abstract send(appender: Appender, chain: AppendChain, isChained: boolean): Promise<Result>;

  obstacleAfter(error: unknown, appender: Appender | undefined): Promise<Obstacle | undefined> {
    return Promise.resolve(obstacleOf(error, appender, this.bytes));
  }
}
