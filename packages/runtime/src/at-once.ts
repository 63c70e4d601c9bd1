/**
 * Runs a step for each item, a limited number at a time. After an error, no further step begins,
 * and the running ones finish before the error is thrown.
 *
 * @returns the results in the order of the items
 */
export async function mapAtOnce<T, R>(
  items: readonly T[],
  atOnce: number,
  step: (item: T) => Promise<R>,
): Promise<R[]> {
  const waiting = items.entries();
  const results: R[] = [];
  const errors: unknown[] = [];
  const work = async (): Promise<void> => {
    for (const [at, item] of waiting) {
      if (errors.length > 0) return;
      results[at] = await step(item);
    }
  };
  await Promise.all(Array.from({ length: atOnce }, () => work().catch((error: unknown) => errors.push(error))));
  if (errors.length > 0) throw errors[0];
  return results;
}
