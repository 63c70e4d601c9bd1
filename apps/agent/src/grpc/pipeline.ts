/** While the unanswered requests have this size, no further ones are read. */
const unansweredBytesMax = 16 * 2 ** 20;

/**
 * Handles requests concurrently, and answers in their order.
 *
 * @param handle its first rejection ends the pipeline
 * @param answer awaited before the next answer
 * @param inFlightMax maximum number of requests in progress; no further requests are read meanwhile
 * @param bytesOf the size of a request
 * @returns when all requests are answered
 * @throws the first error of `requests`, `handle` or `answer`, in the order of the requests
 */
export async function pipeline<Request, Answer>(
  requests: AsyncIterable<Request>,
  handle: (request: Request) => Promise<Answer>,
  answer: (answer: Answer) => Promise<void>,
  inFlightMax: number,
  bytesOf: (request: Request) => number = () => 0,
): Promise<void> {
  const iterator = requests[Symbol.asyncIterator]();
  let answered: Promise<void> = Promise.resolve();
  const underWay: { readonly answered: Promise<void>; readonly bytes: number }[] = [];
  let underWayBytes = 0;
  try {
    for (;;) {
      // Notice a failure even while no request arrives.
      const next = await Promise.race([iterator.next(), failureOf(answered)]);
      if (next.done) break;
      const handled = handle(next.value);
      // Avoid an unhandled rejection: the error is thrown when it is this answer's turn.
      handled.catch(() => {});
      answered = answered.then(async () => answer(await handled));
      const bytes = bytesOf(next.value);
      underWay.push({ answered, bytes });
      underWayBytes += bytes;
      while (underWay.length >= inFlightMax || underWayBytes >= unansweredBytesMax) {
        const oldest = underWay.shift()!;
        await oldest.answered;
        underWayBytes -= oldest.bytes;
      }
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
