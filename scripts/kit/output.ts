interface Format {
  readonly json: boolean;
}

/** With --json, the result is the last line of standard output. */
export function printResult({ json }: Format, result: object): void {
  console.log(json ? JSON.stringify(result) : result);
}

/** A function that prints steps. With --json, they go to standard error. */
export function stepPrinter({ json }: Format): (line: string) => void {
  return json ? console.error : console.log;
}

/** Rewrites one line on a terminal. Prints nothing elsewhere. */
export function showProgress(text: string): void {
  if (process.stderr.isTTY) process.stderr.write(`\r\u001b[K${text}`);
}
