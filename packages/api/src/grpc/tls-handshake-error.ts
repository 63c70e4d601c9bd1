import type { Socket } from 'node:net';
import { connect, type PeerCertificate } from 'node:tls';
import { isError } from '@commitlog/runtime';

/** What does not fit between the TLS settings of a client and a server. */
export type TlsHandshakeErrorCode =
  /** The server's certificate was not issued by a CA that the client trusts. */
  | 'untrusted'
  | 'expired'
  | 'not-yet-valid'
  /** The server's certificate does not contain the host name or address. */
  | 'wrong-name'
  /** The client uses TLS, and the server does not. */
  | 'server-without-tls'
  /** The server uses TLS, and the client does not. */
  | 'server-with-tls';

/**
 * The TLS settings of client and server do not fit, so another attempt would fail, too. The message
 * says what to do.
 */
export class TlsHandshakeError extends Error {
  readonly code: TlsHandshakeErrorCode;

  constructor(code: TlsHandshakeErrorCode, message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.name = 'TlsHandshakeError';
    this.code = code;
  }
}

/** Codes of OpenSSL's certificate check, as Node.js names them. */
const untrusted: ReadonlySet<unknown> = new Set([
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'CERT_SIGNATURE_FAILURE',
  'CERT_UNTRUSTED',
  'INVALID_CA',
]);

/** The error for a client without TLS whose server uses it. */
export function tlsRequired(cause: unknown): TlsHandshakeError {
  return new TlsHandshakeError('server-with-tls', 'the server requires TLS: connect with certificates', cause);
}

/** Explains why a TLS connection was not established. Returns other errors unchanged. */
export function explained(error: unknown): unknown {
  // grpc-js rejects with a string when the connection ends after the TLS handshake.
  if (!isError(error)) {
    return new Error(
      `the server closed the connection after the TLS handshake, perhaps because it does not accept the client's certificate (${error})`,
    );
  }
  const { code } = error as NodeJS.ErrnoException;
  if (untrusted.has(code)) {
    const message =
      "the server's certificate was not issued by a CA that this client trusts: use the CA certificate of this cluster";
    return new TlsHandshakeError('untrusted', message, error);
  }
  if (code === 'CERT_HAS_EXPIRED') {
    return new TlsHandshakeError('expired', "the server's certificate has expired: renew it on the server", error);
  }
  if (code === 'CERT_NOT_YET_VALID') {
    const message = "the server's certificate is not valid yet: check the clocks of both machines";
    return new TlsHandshakeError('not-yet-valid', message, error);
  }
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') return wrongName(error);
  if (/wrong version number|packet length too long/i.test(error.message)) {
    const message = 'the server does not use TLS: connect without certificates, or start it with certificates';
    return new TlsHandshakeError('server-without-tls', message, error);
  }
  return error;
}

function wrongName(error: Error): TlsHandshakeError {
  const { host, cert } = error as Error & { readonly host?: string; readonly cert?: PeerCertificate };
  const names = [...(cert?.subjectaltname ?? '').matchAll(/(?:DNS|IP Address):([^,\s]+)/g)].map(([, name]) => name);
  const message = `the server's certificate is for ${names.join(', ') || 'no host'}, not for ${host}: use one of its names, or issue a certificate with this one`;
  return new TlsHandshakeError('wrong-name', message, error);
}

/** Time limit for the answer to a TLS handshake. */
const answerMsMax = 2000;

/**
 * Whether the server at the other end uses TLS. A server with TLS closes other connections without
 * an answer. Sends nothing but the handshake, and closes the connection.
 */
export function usesTls(connection: Socket): Promise<boolean> {
  return new Promise((resolve) => {
    // Any certificate is an answer.
    const socket = connect({ socket: connection, rejectUnauthorized: false });
    const settle = (isAnswered: boolean): void => {
      clearTimeout(timer);
      socket.destroy();
      resolve(isAnswered);
    };
    const timer = setTimeout(() => settle(false), answerMsMax);
    socket.once('secureConnect', () => settle(true));
    socket.on('error', () => settle(false));
    socket.once('close', () => settle(false));
  });
}
