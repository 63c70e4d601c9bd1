import { ApiError, type Principal, type Security } from '@commitlog/api';
import { formerSourceOf, subjectOf } from '@commitlog/auth/server';
import type { Catalog, CatalogLog } from '@commitlog/catalog';
import { withCatalog } from './catalog-errors.js';
import { traitsOf } from './log-traits.js';

/*
 * Dead letters are copies of their source's records. So a rule that denies `consume` for the source
 * holds for them, too. A missing grant does not: an operator may have only the dead letters.
 */

/** Whether {@link deadLetterSourceOf} can find a source. Other logs need no lookup. */
export function mayHaveDeadLetters({ deadLettersOf, stream }: CatalogLog): boolean {
  return deadLettersOf !== undefined || stream?.fork !== undefined;
}

/** The name of the log whose dead letters a log has, itself or as a fork. */
export async function deadLetterSourceOf(
  log: CatalogLog,
  catalog: Pick<Catalog, 'findById'>,
): Promise<string | undefined> {
  const logOf = async (id: string): Promise<CatalogLog | undefined> =>
    (await withCatalog(() => catalog.findById(id)))?.log;
  let root: CatalogLog | undefined = log;
  while (root?.stream?.fork !== undefined) root = await logOf(root.stream.fork.source);
  if (root?.deadLettersOf === undefined) return undefined;
  // The id of a fixed log is its name.
  const source = traitsOf(root.deadLettersOf).fixed ?? (await logOf(root.deadLettersOf));
  return source?.name ?? formerSourceOf(root.name);
}

/** Whether a principal may not read the dead letters of a source. Nothing is audited. */
export function isSourceDenied(security: Security, principal: Principal, source: string): boolean {
  // Nodes count dead letters. In a call that was passed on, only the subject shows a node.
  if (security === 'insecure' || subjectOf(principal).startsWith('spiffe://')) return false;
  return security.authorizer.isDenied?.(principal, 'consume', source) === true;
}

/** @throws ApiError `PERMISSION_DENIED`, which is audited */
export function requireSource(security: Security, principal: Principal, log: string, source: string): void {
  if (security === 'insecure' || !isSourceDenied(security, principal, source)) return;
  // Only this method audits.
  security.authorizer.isAllowed(principal, 'consume', source);
  const message = `"${subjectOf(principal)}" may not consume on log "${log}": it has the dead letters of a log that the policy denies`;
  throw new ApiError('PERMISSION_DENIED', message, { metadata: { action: 'consume', log } });
}
