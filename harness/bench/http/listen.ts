import { connect } from 'node:net';

/** All listeners read into it, one after the other. */
const buffer = Buffer.allocUnsafe(64 * 1024);

/**
 * Requests server-sent events, and calls back for each piece of text that arrives. It bypasses
 * Node's streams, with which the last of 100 readers would wait a millisecond for the others.
 *
 * @returns a function that closes the connection
 */
export function listen(url: URL, path: string, onText: (text: string) => void): Promise<() => void> {
  return new Promise((resolve, reject) => {
    let head: string | undefined = '';
    const callback = (bytes: number): boolean => {
      const text = buffer.toString('latin1', 0, bytes);
      if (head === undefined) onText(text);
      else {
        head += text;
        const end = head.indexOf('\r\n\r\n');
        if (end === -1) return true;
        if (head.startsWith('HTTP/1.1 200')) resolve(() => socket.destroy());
        else reject(new Error(`GET ${path}: ${head.slice(0, head.indexOf('\r'))}`));
        onText(head.slice(end + 4));
        head = undefined;
      }
      return true;
    };
    const socket = connect({ host: url.hostname, port: Number(url.port), noDelay: true, onread: { buffer, callback } });
    socket.on('error', reject).on('close', () => reject(new Error('the server has closed the connection')));
    socket.write(`GET ${path} HTTP/1.1\r\nhost: ${url.host}\r\n\r\n`);
  });
}
