/** Copies each entry of the accounts into all journals, until it is killed. */

import { loadSdk, type sdkSettingsOf } from '../../cluster/sdk.js';

export interface WorkerSetup extends ReturnType<typeof sdkSettingsOf> {
  readonly journals: readonly string[];
}

const { journals, ...settings } = JSON.parse(process.argv[2]!) as WorkerSetup;
const { connect, text } = await loadSdk();
const client = await connect({ ...settings, codec: text(), lazy: true });
// Errors are expected during the faults.
const consumer = client.consumer({ group: 'bookkeeping', logs: 'account-*', on: { error: () => {} } });
process.on('disconnect', () => process.exit());
await consumer.transact(({ value }, { log: account }) =>
  journals.map((log) => ({ log, records: [{ key: account, value: value.trimEnd() }] })),
);
