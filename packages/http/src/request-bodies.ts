import { Buffer } from 'node:buffer';
import { sleep, untilAborted } from '@commitlog/runtime';
import type { FastifyReply } from 'fastify';
import type { Admitted } from './admission.js';
import { type BodyLimits, BodyMemory, readBody, requireUnencoded } from './body.js';
import type { GatewayComponents, GatewaySettings } from './settings.js';

const emptyBody = Buffer.alloc(0);
/** Delay before a refused request is closed, so that the response reaches the client first. */
const closeAfterMs = 1000;

type RequestBodiesComponents = Pick<GatewayComponents, 'clock' | 'throttle'>;

/** Reads the bodies of a gateway's writes, within its memory and the quota of each client. */
export class RequestBodies {
  readonly #with: RequestBodiesComponents;
  readonly #limits: BodyLimits;

  constructor(
    { bodyBytesMax = 8_388_608, largeBodiesBytesMax = 67_108_864 }: GatewaySettings,
    components: RequestBodiesComponents,
  ) {
    this.#with = components;
    this.#limits = { bytesMax: bodyBytesMax, memory: new BodyMemory(largeBodiesBytesMax), clock: components.clock };
  }

  /** Its memory counts until the request is over. @throws HttpError */
  async read(reply: FastifyReply, { caller, atEnd }: Admitted): Promise<Buffer> {
    const { body, headers, raw } = reply.request;
    const limits = this.#limits;
    // The body of a client that has gone emits no more events.
    caller.signal.throwIfAborted();
    // Fastify expects no body without a type and a length, but HTTP/2 needs neither.
    if (body === undefined && raw.httpVersionMajor === 1) return emptyBody;
    // Before the body takes memory that other clients need. Its length is not always known.
    const throttle = this.#with.throttle?.('produce', caller);
    const announcedBytes = Math.min(Number(headers['content-length']) || 0, limits.bytesMax);
    const paused = throttle?.pass(announcedBytes);
    if (paused !== undefined) await untilAborted(paused, caller.signal);
    try {
      const { bytes, release } = await readBody(raw, limits);
      atEnd(release);
      if (bytes.length > announcedBytes) throttle?.charge(bytes.length - announcedBytes);
      if (paused !== undefined) await this.#requireClient(caller.signal);
      // Check after reading, because a client that is still sending does not read the response.
      if (bytes.length > 0) requireUnencoded(headers);
      return bytes;
    } catch (error) {
      // The client is still sending, and may never end its request.
      if (!raw.complete) this.#with.clock.after(closeAfterMs, () => reply.raw.destroy());
      throw error;
    }
  }

  /**
   * The end of an HTTP/1.1 connection comes after its unread body, so it needs a few turns of the
   * event loop to show. A client that has given up during its pause will send the append again.
   */
  async #requireClient(gone: AbortSignal): Promise<void> {
    for (let turn = 0; turn < 4; turn += 1) await sleep(1, this.#with.clock);
    gone.throwIfAborted();
  }
}
