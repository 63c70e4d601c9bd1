/*
 * Signals whose default effect would surprise an operator. A listener replaces that effect, and
 * does not keep the process running. Call these before the slow loading of the program.
 */

const ignore = (): void => {};

/**
 * At SIGUSR1, Node.js would open its debugger, which lets every user of the machine run code with
 * this process's keys. Tools such as logrotate often send that signal. `--inspect` still works.
 */
export function ignoreDebugSignal(): void {
  process.on('SIGUSR1', ignore);
}

/**
 * SIGHUP asks a node to reload its files, but would end one that is still starting. That node reads
 * its files anyway.
 *
 * Call this only after `restartWithEngineOptions`. The restart removes the listener, and the
 * systemd unit takes a listener to mean that the signal is safe from then on.
 */
export function ignoreEarlyReloads(): void {
  process.on('SIGHUP', ignore);
}
