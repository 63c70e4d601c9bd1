import type { QuotasScenario } from '../stage.js';

/** No fault, but greedy clients of each protocol under a quota: see `../quotas.ts`. */
export const quotas: QuotasScenario = { name: 'quotas', isQuotas: true };
