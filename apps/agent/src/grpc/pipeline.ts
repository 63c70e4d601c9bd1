/**
 * Handles requests concurrently, and answers in their order.
 *
 * @param handle its first rejection ends the pipeline
 * @param answer awaited before the next answer
 * @param inFlightMax maximum number of requests in progress; no further requests are read meanwhile
 * @param ready awaited before the next request is read
 * @returns when all requests are answered
 * @throws the first error of `requests`, `handle` or `answer`, in the order of the requests
 */
export async function pipeline<Request, Answer>(
  requests: AsyncIterable<Request>,
  handle: (request: Request) => Promise<Answer>,
  answer: (answer: Answer) => Promise<void>,
  inFlightMax: number,
  ready?: () => Promise<void> | undefined,
): Promise<void> {
  const iterator = requests[Symbol.asyncIterator]();
  let answered: Promise<void> = Promise.resolve();
  const underWay: Promise<void>[] = [];
  try {
    for (;;) {
      // Notice a failure even while no request arrives.
      const next = await Promise.race([iterator.next(), failureOf(answered)]);
      if (next.done) break;
      const handled = handle(next.value);
      // Avoid an unhandled rejection: the error is thrown when it is this answer's turn.
      handled.catch(() => {});
      answered = answered.then(async () => answer(await handled));
      underWay.push(answered);
      if (underWay.length >= inFlightMax) await underWay.shift();
      const paused = ready?.();
      if (paused !== undefined) await Promise.race([paused, failureOf(answered)]);
    }
    await answered;
  } finally {
    answered.catch(() => {});
    // Not awaited: it may wait for a request that never comes.
    iterator.return?.().catch(() => {});
  }
}

/** Rejects with the promise; otherwise never settles. */
async function failureOf(promise: Promise<unknown>): Promise<never> {
  await promise;
  return await new Promise<never>(() => {});
}
