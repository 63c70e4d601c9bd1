import { ApiError } from '@commitlog/api';
import type { Forwarding } from '@commitlog/cluster';
import type { AppendScheduler, ScheduledClient } from '../append/scheduler.js';
import type { AppendCall, Appended, AppendOptions, ProducerAnswer, ProducerRequest } from '../calls/append-types.js';
import type { Caller } from '../calls/call.js';
import type { Permissions } from '../calls/permissions.js';
import { batchWire } from './append-wires.js';
import { Forwarder } from './forwarder.js';
import {
  BatchAppend,
  ProducerOpening,
  type RecordAppendComponents,
  type SessionContext,
  ValueAppend,
} from './record-appends.js';

export interface SessionAppendsComponents extends RecordAppendComponents {
  readonly scheduler: AppendScheduler;
  readonly forwarding: Pick<Forwarding, 'openStream'>;
}

/** Checks a session's batches and single records, and submits them. Also opens its producers. */
export class SessionAppends {
  readonly #permissions: Permissions;
  readonly #client: ScheduledClient;
  readonly #context: SessionContext;

  constructor(caller: Caller, permissions: Permissions, components: SessionAppendsComponents) {
    this.#permissions = permissions;
    const { scheduler, router, forwarding } = components;
    this.#client = scheduler.client();
    const forwarder = new Forwarder(router, (node) => batchWire(forwarding.openStream(node, caller)));
    this.#context = { caller, forwarder, early: new Map(), components };
  }

  append(call: AppendCall, batch: Buffer, options: AppendOptions = {}): Promise<Appended> {
    try {
      const log = this.#permitted(call, options.group);
      const append = new BatchAppend(log, call, batch, options, this.#context);
      return append.until(this.#client.submit(append));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  async appendValue(call: AppendCall, value: Uint8Array): Promise<number> {
    return await this.#client.submit(new ValueAppend(this.#permitted(call), call, value, this.#context));
  }

  async openProducer(call: AppendCall, request: ProducerRequest): Promise<ProducerAnswer> {
    const log = this.#permitted(call, request.group);
    return await this.#client.submit(new ProducerOpening(log, call, request, this.#context));
  }

  ready(): Promise<void> | undefined {
    return this.#client.memory.ready();
  }

  giveUp(log: string): void {
    const message = 'the append has waited too long for its turn, and was not appended: send it again';
    this.#client.giveUp(log, new ApiError('NO_LEADER', message));
  }

  close(): void {
    this.#client.close();
    this.#context.forwarder.close();
  }

  /**
   * Checks the permissions. The next node does not know those of the client.
   *
   * @returns the name of the log
   */
  #permitted(call: AppendCall, group?: string): string {
    const log = this.#permissions.require('produce', call.log);
    if (group === undefined) return log;
    this.#permissions.requireGroup('join', group);
    return log;
  }
}
