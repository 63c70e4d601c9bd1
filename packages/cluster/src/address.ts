import { canonical, ipBytes } from '@commitlog/membership/core';
import type { Address } from '@commitlog/runtime';

export { addressText } from '@commitlog/membership/core';

/**
 * Reads `host:port`, with an IPv6 address in brackets. Returns `undefined` for any other text.
 *
 * @param isListener whether the host may be absent or `*`, which stands for all addresses of this
 *   machine
 */
export function parseAddress(written: string, isListener: boolean = false): Address | undefined {
  const [, bracketed, plain, digits] = /^(?:\[([0-9A-Fa-f:.]+)\]|([^\s:[\]/]*)):(\d{1,5})$/.exec(written.trim()) ?? [];
  const port = Number(digits);
  const host = hostOf(bracketed, isListener && (plain === '' || plain === '*') ? '0.0.0.0' : plain);
  return host !== undefined && port <= 65_535 ? { host, port } : undefined;
}

/** An IP address in its canonical form, or a name as it was written. */
function hostOf(bracketed: string | undefined, plain: string | undefined): string | undefined {
  if (bracketed !== undefined) {
    return ipBytes(bracketed) && canonical({ host: bracketed, port: 1 }).host;
  }
  if (plain === undefined || plain === '' || /[*\ufffd]/.test(plain)) return undefined;
  // No host name ends in a number (RFC 1123, section 2.1): 10.0.0 and 10.0.0.256 are mistakes, and
  // 010.0.0.1 would be taken for 8.0.0.1.
  return /(^|\.)\d+\.?$/.test(plain) && ipBytes(plain) === undefined ? undefined : plain;
}

/** Whether it is an IP address and not a name. */
export function isIp({ host }: Pick<Address, 'host'>): boolean {
  return ipBytes(host) !== undefined;
}
