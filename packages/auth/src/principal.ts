import { Buffer } from 'node:buffer';

/** The authenticated identity of a peer. */
export type Principal =
  | { readonly kind: 'node'; readonly cluster: string; readonly nodeId: string }
  | { readonly kind: 'client'; readonly subject: string };

/** The subject of requests without a certificate and without a token. */
export const anonymous = 'anonymous';

/** Subjects of an external issuer of tokens begin with this, because it chooses their names. */
export const externalPrefix = 'jwt:';

/** Returns the name of a principal in a policy: a client's subject, or a node's SPIFFE id. */
export function subjectOf(principal: Principal): string {
  return principal.kind === 'client' ? principal.subject : nodeUri(principal.cluster, principal.nodeId);
}

/** Returns the SPIFFE id of a node, which is in its certificate. */
export function nodeUri(cluster: string, nodeId: string): string {
  return `spiffe://${cluster}/node/${nodeId}`;
}

/**
 * A node's SPIFFE id (SPIFFE-ID §2). The trust domain has no port, percent sign or capital letter,
 * and nothing follows the node id. The standard limits the domain to 255 characters; a node id has
 * at most 128.
 */
const nodeUriForm = /^spiffe:\/\/([a-z0-9._-]{1,255})\/node\/([A-Za-z0-9._-]{1,128})$/;

/** Parses a node's SPIFFE id. Returns `undefined` for other URIs. */
export function parseNodeUri(uri: string): { readonly cluster: string; readonly nodeId: string } | undefined {
  const [, cluster, nodeId] = nodeUriForm.exec(uri) ?? [];
  if (cluster === undefined || nodeId === undefined || nodeId === '.' || nodeId === '..') return undefined;
  return { cluster, nodeId };
}

/** Maximum length of a common name in RFC 5280 (ub-common-name). */
const subjectCharactersMax = 64;
/**
 * Limits of the claim `sub`. OpenID Connect allows 255 characters. A log stores the whole subject
 * of a producer in 512 bytes.
 */
const claimMax = { characters: 255, bytes: 500 };

/** Letters, marks, digits, punctuation, symbols and the plain space. */
const visible = /^[\p{L}\p{M}\p{N}\p{P}\p{S} ]*$/u;
const invisible = /[\p{Default_Ignorable_Code_Point}\u2800]/u;
const latin = /\p{Script=Latin}/u;
const lookingLatin = /[\p{Script=Cyrillic}\p{Script=Greek}\p{Script=Armenian}\p{Script=Cherokee}]/u;

/** Whether a text consists of visible characters. */
export function isVisible(text: string): boolean {
  return visible.test(text) && !invisible.test(text);
}

/** Prefixes with another meaning in a policy: node ids and roles. */
const takenPrefix = /^(spiffe|role):/i;

/** Returns why a name cannot be the subject of a certificate, or `undefined` if it can. */
export function subjectProblem(name: string): string | undefined {
  if (name === '') return 'it is empty';
  if (Array.from(name).length > subjectCharactersMax) return `it is longer than ${subjectCharactersMax} characters`;
  if (takenPrefix.test(name)) return 'a client name cannot begin with "spiffe:" or "role:"';
  if (name.includes('*') || name.startsWith('#')) return 'a client name cannot contain "*" or begin with "#"';
  return lookalikeProblem(name);
}

/** Returns why a name that begins with `jwt:` cannot be a subject, or `undefined` if it can. */
export function externalSubjectProblem(name: string): string | undefined {
  const claim = name.slice(externalPrefix.length);
  if (Array.from(claim).length > claimMax.characters) return `it is longer than ${claimMax.characters} characters`;
  if (Buffer.byteLength(claim) > claimMax.bytes) return `it is longer than ${claimMax.bytes} bytes`;
  if (claim.includes('*')) return 'it contains "*", which can only end a prefix in a policy';
  // A space after the prefix is visible in a policy.
  return lookalikeProblem(claim.replace(/^ +(?=\S)/, ''));
}

/** Whether a name in a policy stands for all external subjects with a prefix, as `jwt:*` does. */
export function isExternalPattern(name: string): boolean {
  return name.startsWith(externalPrefix) && name.endsWith('*');
}

/** Returns all patterns that include a subject: `jwt:*`, `jwt:a*` and `jwt:al*` for `jwt:al`. */
export function externalPatternsOf(subject: string): readonly string[] {
  if (!subject.startsWith(externalPrefix)) return [];
  const length = subject.length - externalPrefix.length + 1;
  return Array.from({ length }, (_, at) => `${subject.slice(0, externalPrefix.length + at)}*`);
}

/**
 * Names that look alike are refused, so that a policy is unambiguous to its reader (Unicode
 * Technical Standard 39, simplified).
 */
function lookalikeProblem(name: string): string | undefined {
  if (!isVisible(name)) return 'it has invisible characters';
  if (name !== name.trim()) return 'it begins or ends with a space';
  if (name !== name.normalize('NFKC')) return 'it is not in the Unicode normal form NFKC';
  if (latin.test(name) && lookingLatin.test(name)) return 'it mixes alphabets with similar letters';
  return undefined;
}
