/*
 * A cluster that was restored for a rehearsal is marked in its id, much as a UUID has its version.
 * So every node and client knows it without further state, and the mark cannot be lost.
 */
const mark = '7e577e577e57';

/** Marks a random cluster id as that of a rehearsal. */
export function rehearsalId(id: string): string {
  return mark + id.slice(mark.length);
}

export function isRehearsalId(clusterId: string | undefined): boolean {
  return clusterId?.startsWith(mark) === true;
}
