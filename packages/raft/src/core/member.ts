/**
 * A member is a disk, not a machine: the node's id and the random id of its data directory. A node
 * with a wiped disk returns as another member, so it cannot break promises that it has forgotten:
 * it is in no configuration, and ignores messages for the old member.
 */
export type MemberId = `${string}@${string}`;

/** @throws TypeError if either part is empty or missing, or if the storage id contains `@` */
export function memberId(nodeId: string, storageId: string): MemberId {
  if ((nodeId ?? '') === '' || (storageId ?? '') === '' || storageId.includes('@')) {
    throw new TypeError(`a member needs a node id and a storage id without "@", got "${nodeId}" and "${storageId}"`);
  }
  return `${nodeId}@${storageId}`;
}

export function nodeOf(member: MemberId): string {
  return member.slice(0, member.lastIndexOf('@'));
}

export function storageOf(member: MemberId): string {
  return member.slice(member.lastIndexOf('@') + 1);
}
