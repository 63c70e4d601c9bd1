import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

const docs = new URL('../../../docs/', import.meta.url);
/** Steps that do harm, or report a wrong success, if the step before them has failed. */
const dependent =
  /^(commitlog (cluster remove|keyring (use|remove)|log compact|quarantine discard|restore)|kubectl delete|sudo systemctl)/;

it('no recipe of the manual takes a dependent step after a failure', () => {
  const pages = readdirSync(docs).filter((name) => name.endsWith('.md'));
  const manual = pages.map((name) => readFileSync(new URL(name, docs), 'utf8')).join('');
  const earlierSteps = [...manual.matchAll(/```sh\n([^`]*)```/g)].flatMap(([, block]) =>
    block!.split('\n').filter((_, at, lines) => dependent.test(lines[at + 1] ?? '')),
  );
  expect(earlierSteps).toContain('commitlog cluster drain n3 &&');
  expect(earlierSteps.filter((step) => !step.endsWith(' &&'))).toEqual([]);
});
