import { text } from 'node:stream/consumers';

const answerMsMax = 1000;

/**
 * Connects directly, also if the environment names a proxy, and to any port: `fetch` refuses some.
 *
 * @throws if there is no answer within a second, or its status is an error
 */
export function httpGet(url: string): Promise<string> {
  // An import would also load the code of `fetch`, and delay every command.
  const { Agent, get } = process.getBuiltinModule('node:http');
  const signal = AbortSignal.timeout(answerMsMax);
  return new Promise((resolve, reject) => {
    // Only the global agent uses proxies.
    get(url, { agent: new Agent(), signal }, (response) => {
      const { statusCode } = response;
      text(response).then((body) => {
        if (statusCode === 200) resolve(body);
        else reject(new Error(`${url} answers with ${statusCode}: ${body}`));
      }, reject);
    }).on('error', (error) => {
      if (signal.aborted) reject(new Error(`${url} does not answer within ${answerMsMax} ms`));
      // A name with several addresses has an error for each.
      else reject(error instanceof AggregateError ? error.errors[0] : error);
    });
  });
}
