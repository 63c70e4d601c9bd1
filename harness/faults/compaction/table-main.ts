/** An application with a table. It answers each message of its parent with the table's content. */
import { loadSdk, type sdkSettingsOf } from '../../cluster/sdk.js';
import { labelOf } from './key-history.js';

const [log, settings] = process.argv.slice(2);
const sdk = await loadSdk();
const table = await (await sdk.connect(JSON.parse(settings!) as ReturnType<typeof sdkSettingsOf>)).table(log!);
process.on('message', () => process.send!(Array.from(table, ([key, value]) => [key, labelOf(value)])));
process.on('disconnect', () => process.exit());
process.send!([]);
