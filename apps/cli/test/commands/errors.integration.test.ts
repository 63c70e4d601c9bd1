import { errorTable } from '@commitlog/api';
import { sdkErrorTable } from '@commitlog/client';
import { expect, it } from 'vitest';
import { lastLine, typed } from '../command-line.js';

it('explains a code in any spelling', async () => {
  const { status, out } = await typed(['errors', 'offset-out-of-range']);
  expect(status).toBe(0);
  expect(out).toMatch(
    /^OFFSET_OUT_OF_RANGE\n {2}means .*readable offsets.*\n {2}do .*log info.*\n {2}try again {3}no: .*\n {2}gRPC code {3}OUT_OF_RANGE\n {2}in the SDK {2}.*logWentBack.*\n$/,
  );
});

it('explains a code that only the SDK has', async () => {
  const { status, out } = await typed(['errors', 'HANDLER_FAILED']);
  expect(status).toBe(0);
  expect(out).toMatch(/^HANDLER_FAILED\n {2}means +a handler or callback.*\n {2}do +Correct the handler/);
});

it('knows every error code of the server and of the SDK, with advice', async () => {
  const { errors } = lastLine((await typed(['errors', '--json'])).out) as {
    errors: { code: string; advice: string }[];
  };
  expect(errors.map(({ code }) => code)).toEqual(Object.keys({ ...errorTable, ...sdkErrorTable }));
  for (const { advice } of errors) expect(advice.length).toBeGreaterThan(10);
  expect((await typed(['errors'])).out.split('\n')).toHaveLength(errors.length + 2);
});

it('refuses an unknown code with exit status 2', async () => {
  expect(await typed(['errors', 'EPERM'])).toMatchObject({
    status: 2,
    err: expect.stringContaining('no error code "EPERM"'),
  });
});
