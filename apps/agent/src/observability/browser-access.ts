import { isLoopback } from '@commitlog/membership/core';

/** An HTTP request. Names of headers are in lower case. */
export interface Asked {
  /** Path of the URL, without its query. */
  readonly path: string;
  /** Query of the URL, with its `?`. */
  readonly query?: string;
  readonly headers: Readonly<Record<string, string | undefined>>;
  /** The IP address that the connection comes from. */
  readonly remoteAddress: string;
}

export interface BrowserAccessSettings {
  /** Whether other machines may access the timeline. */
  readonly isRemote: boolean;
  /**
   * Origins (RFC 6454) whose pages may read traces, in addition to loopback:
   * `https://ops.example.com`, for example.
   */
  readonly origins: readonly string[];
  /** Name or address on which the admin server listens. */
  readonly host: string;
}

/** Whether access is granted, with headers for the response. */
export type BrowserAccess =
  | { readonly isGranted: true; readonly headers: Readonly<Record<string, string>> }
  | { readonly isGranted: false; readonly reason: string };

/**
 * Decides whether a request may read traces. Any page on the internet can make a browser send
 * requests to loopback addresses of its machine, so
 *
 * - `Host` must be an IP address, `localhost` or a configured name. Other names may have been made
 *   to point here (DNS rebinding);
 * - a page of another origin must be on loopback, or configured. Requests without an origin are
 *   refused if `Sec-Fetch-Site` (Fetch Metadata) names another site: that page could not read the
 *   response, but keep the node busy.
 */
export function browserAccess({ path, headers, remoteAddress }: Asked, settings: BrowserAccessSettings): BrowserAccess {
  const refuse = (reason: string): BrowserAccess => ({ isGranted: false, reason });
  if (!settings.isRemote && !isLoopback(remoteAddress.replace(/^::ffff:/, ''))) {
    return refuse('only the machine of this node may read this. Set timeline.remote to allow others');
  }
  const { host = '', origin, 'sec-fetch-site': site = 'none', 'sec-fetch-dest': destination } = headers;
  if (!isTrustedHost(host, settings)) {
    return refuse(`use an IP address or localhost instead of "${shown(host)}", which is not configured`);
  }
  // Caches must keep the responses for different origins apart.
  const vary = { vary: 'Origin' };
  if (origin === undefined) {
    // A link from any page may open the timeline, which that page can neither read nor frame. But a
    // window with a trace would only keep the node busy.
    const isLink = path === '/timeline' && destination === 'document';
    return ['none', 'same-origin'].includes(site) || isLink
      ? { isGranted: true, headers: vary }
      : refuse('a page of another origin must use CORS, as EventSource and fetch do');
  }
  const parsed = parsedUrl(origin);
  const isOwn = parsed?.host === parsedUrl(`http://${host}`)?.host;
  const isTrusted = isOwn || settings.origins.includes(origin) || isLoopbackOrigin(parsed);
  return isTrusted
    ? { isGranted: true, headers: { ...vary, 'access-control-allow-origin': origin } }
    : refuse(`pages of ${shown(origin)} may not read this: add the origin to timeline.origins`);
}

function isTrustedHost(host: string, settings: BrowserAccessSettings): boolean {
  const hostname = parsedUrl(`http://${host}`)?.hostname;
  if (hostname === undefined) return false;
  const isAddress = hostname.startsWith('[') || /^\d{1,3}(\.\d{1,3}){3}$/.test(hostname);
  const names = [
    'localhost',
    settings.host.toLowerCase(),
    ...settings.origins.map((each) => parsedUrl(each)?.hostname),
  ];
  return isAddress || names.includes(hostname);
}

function isLoopbackOrigin(origin: URL | undefined): boolean {
  if (origin === undefined || !['http:', 'https:'].includes(origin.protocol)) return false;
  return isLoopback(origin.hostname.replace(/^\[|\]$/g, ''));
}

function parsedUrl(written: string): URL | undefined {
  return URL.canParse(written) ? new URL(written) : undefined;
}

/** Shortens text from a request for an error message. */
function shown(text: string): string {
  return text.slice(0, 100);
}
