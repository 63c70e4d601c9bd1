/**
 * When a signal would end this process, runs `stop` first, and exits with status 1. More signals
 * change nothing: under pnpm, one Ctrl-C arrives twice.
 */
export function stopOnInterrupt(stop: () => Promise<void>): void {
  let isStopping = false;
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.on(signal, () => {
      if (!isStopping) void stop().finally(() => process.exit(1));
      isStopping = true;
    });
  }
}
