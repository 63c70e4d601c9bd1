import { expect, it, onTestFinished, vi } from 'vitest';
import { BackupLog } from '../../src/backup/backup-log.js';
import { type Result, scratch, typed } from '../command-line.js';
import { oneNode } from '../one-node.js';

const node = oneNode();

it('refuses a second run while the first has yet to write its list of logs', async () => {
  const { dir } = await scratch();
  const environment = { ...node.environment, COMMITLOG_DEADLINE: '60s' };
  const backUp = (): Promise<Result> => typed(['backup', 'cluster'], { cwd: dir, environment });
  let second: Result | undefined;
  const open = vi.spyOn(BackupLog, 'open').mockImplementationOnce(async (...settings) => {
    second = await backUp();
    return await BackupLog.open(...settings);
  });
  onTestFinished(() => open.mockRestore());

  expect(await backUp()).toMatchObject({ status: 0 });

  expect(second).toMatchObject({ status: 2, err: expect.stringContaining(`process ${process.pid}`) });
  expect(await backUp()).toMatchObject({ status: 0 });
});
