/**
 * Whether a Fetch or ListOffsets asks for `read_uncommitted`, which includes the records of open
 * and aborted transactions. Versions without the field do.
 */
export function isUncommitted({ isolationLevel }: { readonly isolationLevel: number }): boolean {
  return isolationLevel === 0;
}
