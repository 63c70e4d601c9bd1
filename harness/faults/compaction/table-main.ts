/** An application with a table. It answers each message of its parent with the table's content. */
import { installedSdk, type Sdk } from '../../cluster/sdk.js';
import { labelOf } from './key-history.js';

const [log, settings] = process.argv.slice(2);
const sdk = (await import(installedSdk)) as Sdk;
const table = await (await sdk.connect(JSON.parse(settings!) as object)).table(log!);
process.on('message', () => process.send!(Array.from(table, ([key, value]) => [key, labelOf(value)])));
process.on('disconnect', () => process.exit());
process.send!([]);
