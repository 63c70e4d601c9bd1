import type { FastifyRequest } from 'fastify';

/**
 * The URL of a request as its client knows it, without the query. Any client can send the
 * `X-Forwarded-` headers, so they must never decide about access.
 */
export function publicUrlOf({ headers, protocol, host, url }: FastifyRequest): string {
  const scheme = forwarded(headers, 'proto') === 'https' ? 'https' : protocol;
  return `${scheme}://${forwarded(headers, 'host') || host}${pathPrefixOf(headers)}${url.split('?', 1)[0]}`;
}

/** The start of the path that a proxy has removed, such as `/commitlog`; empty by default. */
export function pathPrefixOf(headers: FastifyRequest['headers']): string {
  const prefix = forwarded(headers, 'prefix');
  return prefix.startsWith('/') ? prefix.replace(/\/$/, '') : '';
}

/** In a chain of proxies, the first value comes from the one that the client has reached. */
function forwarded(headers: FastifyRequest['headers'], part: 'proto' | 'host' | 'prefix'): string {
  const values = String(headers[`x-forwarded-${part}`] ?? '');
  return values.split(',', 1)[0]!.trim();
}
