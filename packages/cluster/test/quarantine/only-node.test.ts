import { SideFile } from '@commitlog/replicated-log';
import { expect, it } from 'vitest';
import { isOnlyNode } from '../../src/quarantine/only-node.js';
import { identity, newDisk } from '../identity/simulated-directory.js';

const self = `${identity.nodeId}@1`;
const olderCopy = { scope: 'directory', storageId: '1', count: 0, id: 'f', foundMs: 0, message: '' } as const;
const journalLoss = { ...olderCopy, isJournalLoss: true } as const;

it.each([
  ['the only member', [self], [], journalLoss, true],
  ['a voter with a learner', [self], ['other@2'], journalLoss, false],
  ['a new node that knows only the founder', ['other@2'], [], journalLoss, false],
  ['an older copy from when it was alone', [self], [], olderCopy, false],
])('tells whether %s has no node to copy from', async (_, voters, learners, finding, expected) => {
  const disk = await newDisk();
  await disk.files.makeDirectory('/data/logs/default');
  const stored = [{ index: 1, term: 1, configuration: { voters, outgoing: [], learners } }];
  await new SideFile('/data/logs/default', 'CONFIGURATIONS', disk.files).save(Buffer.from(JSON.stringify(stored)));
  expect(await isOnlyNode('/data', [finding], disk)).toBe(expected);
});
