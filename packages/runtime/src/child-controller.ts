/**
 * Returns a controller that is also aborted by `parent`. Abort it after use: that removes its
 * listener.
 */
export function childController(parent: AbortSignal | undefined): AbortController {
  const child = new AbortController();
  const abort = (): void => child.abort(parent?.reason);
  parent?.addEventListener('abort', abort);
  child.signal.addEventListener('abort', () => parent?.removeEventListener('abort', abort));
  if (parent?.aborted) abort();
  return child;
}
