import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import {
  adminV1,
  errorTable,
  groupsV1,
  limitsDefault,
  logsV1,
  logV1,
  type MethodDefinition,
  manyLogsV1,
  permissionOf,
  replicasV1,
} from '../src/index.js';
import { coordinatorV1, inspectionV1, membershipV1, requestsV1, systemV1 } from '../src/peer.js';
import { TestCa } from './certificates.js';

const packageDirectory = fileURLToPath(new URL('..', import.meta.url));
const read = (path: string): string => readFileSync(new URL(`../${path}`, import.meta.url), 'utf8');
const page = read('../../docs/reference/api.md');

/** Returns the rows of the table below a heading. */
function rowsBelow(columns: string): string[] {
  const [, rest] = page.split(`${columns}\n`);
  return rest!.split('\n\n')[0]!.split('\n').slice(1);
}

describe('the README', () => {
  const readme = read('README.md');
  const example = read('examples/gossip.ts');

  it('shows the example without changes, in at most 25 lines', () => {
    expect(readme).toContain(`\`\`\`ts\n${example}\`\`\``);
    expect(example.trimEnd().split('\n').length).toBeLessThanOrEqual(25);
  });

  it('links to the TLS example, and shows its output', async () => {
    expect(readme).toContain('(examples/tls.ts)');
    const dir = mkdtempSync(join(tmpdir(), 'commitlog-api-'));
    try {
      const ca = await TestCa.create();
      writeFileSync(join(dir, 'ca.crt'), ca.pem);
      for (const name of ['server', 'n2', 'alice']) {
        const { cert, key } = await ca.issue(name);
        writeFileSync(join(dir, `${name}.crt`), cert);
        writeFileSync(join(dir, `${name}.key`), key, { mode: 0o600 });
      }
      const args = ['--conditions=@commitlog/source', '--import', 'tsx', 'examples/tls.ts', dir];
      const printed = execFileSync(process.execPath, args, { cwd: packageDirectory, encoding: 'utf8' });
      expect(readme).toContain(`\`\`\`\n${printed}\`\`\``);
    } finally {
      rmSync(dir, { recursive: true });
    }
  });

  it('shows the output of the example', () => {
    const args = ['--conditions=@commitlog/source', '--import', 'tsx', 'examples/gossip.ts'];
    const printed = execFileSync(process.execPath, args, { cwd: packageDirectory, encoding: 'utf8' });
    expect(readme).toContain(`\`\`\`\n${printed}\`\`\``);
  });
});

describe('docs/reference/api.md', () => {
  it('gives the permission of every method', () => {
    const { LogDefinition } = logV1;
    const { ManyLogsDefinition } = manyLogsV1;
    const { LogsDefinition } = logsV1;
    const { GroupsDefinition } = groupsV1;
    const { AdminServiceDefinition } = adminV1;
    const peers = [
      membershipV1.MembershipServiceDefinition,
      systemV1.SystemServiceDefinition,
      requestsV1.RequestServiceDefinition,
      inspectionV1.InspectionServiceDefinition,
      coordinatorV1.CoordinatorServiceDefinition,
    ];
    const ofClients = [LogDefinition, ManyLogsDefinition, LogsDefinition, GroupsDefinition, AdminServiceDefinition];
    const rows = rowsBelow('| permission | methods |').map((row) => row.split('`').filter((_, at) => at % 2 === 1));
    /** A method has the first permission of its row, or else that of its package. */
    const documented = (service: string, method: string): string => {
      const row = rows.find((names) => names.includes(method));
      if (service.startsWith('log.v1.')) return row?.[0] ?? 'authenticated';
      return service.startsWith('commitlog.admin.v1.') ? (row?.[0] ?? 'admin') : 'node';
    };
    for (const { fullName, methods } of [...ofClients, replicasV1.ReplicasServiceDefinition, ...peers]) {
      for (const method of Object.values<MethodDefinition>(methods)) {
        expect(documented(fullName, method.name), `${fullName}/${method.name}`).toBe(permissionOf(method));
      }
    }
  });

  it('lists every error that has a reason of its own', () => {
    const rows = Object.entries(errorTable)
      .filter(([code, { grpc }]) => code !== grpc)
      .map(([code, { grpc, retry, meaning }]) => `| \`${code}\` | \`${grpc}\` | ${retry} | ${meaning} |`);
    expect(rowsBelow('| reason | gRPC code | retry | meaning |')).toEqual(rows);
  });

  it("says which of gRPC's own codes allow a retry", () => {
    const [, named] = /Of these, (.*?) allow an idempotent retry/.exec(page.replaceAll('\n', ' '))!;
    const documented = named!.match(/[A-Z_]+/g)!.map((code) => [code, 'idempotent']);
    const retryable = Object.entries(errorTable).filter(([code, { grpc, retry }]) => code === grpc && retry !== 'no');
    expect(documented).toEqual(retryable.map(([code, { retry }]) => [code, retry]));
  });

  it('lists every limit', () => {
    const expected = Object.entries(limitsDefault).map(([name, value]) => [name, value.toLocaleString('en-US')]);
    const found = rowsBelow('| limit | default | beyond it |').map((row) =>
      /^\| `(\w+)` \| ([\d,]+) /.exec(row)?.slice(1),
    );
    expect(found).toEqual(expected);
  });
});
