/**
 * Handles requests at the same time, each as soon as it arrives.
 *
 * @param handle its first rejection ends everything
 * @param ready awaited before the next request is read
 * @returns when all requests are handled
 * @throws the first error of `requests` or `handle`
 */
export async function concurrently<Request>(
  requests: AsyncIterable<Request>,
  handle: (request: Request) => Promise<void>,
  ready: () => Promise<void>,
): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    // The stream itself counts as one.
    let openCount = 1;
    const ended = (): void => {
      openCount -= 1;
      if (openCount === 0) resolve();
    };
    const readAll = async (): Promise<void> => {
      for await (const request of requests) {
        openCount += 1;
        // Notice a failure even while no request arrives.
        handle(request).then(ended, reject);
        await ready();
      }
    };
    readAll().then(ended, reject);
  });
}
