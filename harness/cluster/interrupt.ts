/**
 * Lets a signal end this process by an exit with status 1, which ends its clusters, too. More
 * signals change nothing: under pnpm, one Ctrl-C arrives twice.
 *
 * @param cleanUp runs first
 */
export function exitOnInterrupt(cleanUp: () => Promise<void> = async () => {}): void {
  let isStopping = false;
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.on(signal, () => {
      if (!isStopping) void cleanUp().finally(() => process.exit(1));
      isStopping = true;
    });
  }
}
