import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';

const source = (name: string): string => JSON.stringify(new URL(`../../src/node/${name}.ts`, import.meta.url).href);

/** A process that logs more than a pipe holds, and then ends as a node does. */
function startLogging() {
  const program = `
    import { endProcess } from ${source('end-process')};
    import { openLogOutput } from ${source('log-output')};
    // As in a node. The compiler that tsx starts makes the pipe blocking.
    process.stderr._handle.setBlocking(false);
    const logger = openLogOutput({ level: 'info' });
    for (let line = 0; line < 900; line += 1) logger.info({ line }, 'x'.repeat(1000));
    await endProcess(3);`;
  const child = spawn(process.execPath, ['--import', 'tsx', '--input-type=module', '--eval', program]);
  onTestFinished(() => void child.kill('SIGKILL'));
  return child;
}

it('ends the process with its status although nothing reads standard error', async () => {
  expect(await once(startLogging(), 'exit')).toEqual([3, null]);
});

it('writes the last line before the process ends', async () => {
  expect(await text(startLogging().stderr)).toContain('"line":899');
});
