import { visible } from '../presentation/invisible.js';

const headerFields = ['key', 'value', 'valueBase64'];
const recordFields = [...headerFields, 'keyBase64', 'headers', 'producerTimeMs', 'tombstone'];
/** `consume` also prints where a record was. The log assigns a new place. */
const lineFields = [...recordFields, 'log', 'partition', 'offset', 'term', 'timeMs'];
const warningsMax = 10;

/** Warns of fields in lines of JSON that `produce` does not store, once for each name. */
export class UnknownFields {
  readonly #warn: (message: string) => void;
  readonly #reported = new Set<string>();

  constructor(warn: (message: string) => void) {
    this.#warn = warn;
  }

  check(record: Readonly<Record<string, unknown>>, line: number): void {
    for (const name in record) if (!lineFields.includes(name)) this.#report('field', name, recordFields, line);
    if (!Array.isArray(record.headers)) return;
    for (const header of record.headers as unknown[]) {
      if (typeof header !== 'object') continue;
      for (const name in header)
        if (!headerFields.includes(name)) this.#report('header field', name, headerFields, line);
    }
  }

  #report(kind: string, name: string, known: readonly string[], line: number): void {
    const field = `${kind} "${name.slice(0, 64)}"`;
    if (this.#reported.has(field) || this.#reported.size === warningsMax) return;
    this.#reported.add(field);
    const meant = known.find((each) => each.toLowerCase() === name.replaceAll(/[-_\s]/g, '').toLowerCase());
    const advice = meant === undefined ? `expected one of ${known.join(', ')}` : `did you mean "${meant}"?`;
    this.#warn(`line ${line}: the unknown ${visible(field)} is not stored: ${advice}`);
  }
}
