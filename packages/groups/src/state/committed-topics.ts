/*
 * A cursor knows its log only by id, and a purge deletes both. So the record of a group has the
 * names of the topics in which Kafka's clients have committed. When `log restore` brings one back,
 * the group gets a cursor in it. Without one, its clients would by default skip to the topic's end.
 */

import type { StoredGroup } from './group-records.js';

const topicsMax = 256;

/** @param isNewCursor only then a full list loses its oldest topic, or it would change all the time */
export function withTopic(record: StoredGroup, topic: string, isNewCursor: boolean): StoredGroup {
  const { topics = [] } = record;
  if (topics.includes(topic) || (topics.length >= topicsMax && !isNewCursor)) return record;
  return { ...record, topics: [...topics, topic].slice(-topicsMax) };
}

export function withoutTopic(record: StoredGroup, topic: string): StoredGroup {
  return record.topics?.includes(topic)
    ? { ...record, topics: record.topics.filter((each) => each !== topic) }
    : record;
}
