import { inspect } from 'node:util';
import { askAnyServer, type CallTimeout } from '../connection/any-server.js';
import type { ClientScope } from '../connection/scopes.js';
import { invalid } from '../failures.js';
import { requireWithin } from '../public/options.js';
import type { QuotaKind, QuotaList, Quotas, ThrottledSubject } from '../public/quotas.js';

/** Manages quotas through any server of the cluster. */
export class QuotasClient implements Quotas {
  readonly #scope: ClientScope;

  constructor(scope: ClientScope) {
    this.#scope = scope;
  }

  async set(kind: QuotaKind, name: string, limit: number): Promise<void> {
    requireTexts({ kind, name });
    requireWithin('limit', limit, 0, Number.MAX_SAFE_INTEGER);
    await this.#call((how) => this.#scope.logs.setQuota({ kind, name, limit: BigInt(limit) }, how));
  }

  async list(): Promise<QuotaList> {
    const { quotas, throttled, silentNodeIds } = await this.#call((how) => this.#scope.logs.listQuotas({}, how));
    return {
      quotas: quotas.map(({ kind, name, limit, used }) => ({
        ...{ kind: kind as QuotaKind, name, limit: Number(limit) },
        ...(used !== undefined && { used }),
      })),
      throttled: throttled.map(({ kind, subject, nodeId: node, pauseMs }) => ({
        kind: kind as ThrottledSubject['kind'],
        ...{ subject, node, pauseMs },
      })),
      silentNodes: silentNodeIds,
    };
  }

  async delete(kind: QuotaKind, name: string): Promise<boolean> {
    requireTexts({ kind, name });
    return (await this.#call((how) => this.#scope.logs.deleteQuota({ kind, name }, how))).existed;
  }

  #call<T>(call: (how: CallTimeout) => Promise<T>): Promise<T> {
    return askAnyServer(this.#scope, call);
  }
}

/** The server checks their content. */
function requireTexts(values: Readonly<Record<string, unknown>>): void {
  for (const [name, value] of Object.entries(values)) {
    if (typeof value !== 'string') throw invalid(`${name}: expected a string, got ${inspect(value, { depth: 0 })}`);
  }
}
