import { onTestFinished } from 'vitest';
import { type ConnectSettings, connect, type LogHandle } from '../src/index.js';

/** The log `default` of a new client, which is closed after the test. */
export async function openDefaultLog<T = Uint8Array>(settings: ConnectSettings<T>): Promise<LogHandle<T>> {
  const client = await connect(settings);
  onTestFinished(() => client.close());
  return client.log('default');
}
