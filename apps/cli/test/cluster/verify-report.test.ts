import { replicasV1 } from '@commitlog/api';
import { expect, it } from 'vitest';
import { VerifyReport } from '../../src/cluster/verify-report.js';

it('names log, offsets and nodes with status 1, also if the comparison ends early', () => {
  const variants = [{ nodes: ['n1', 'n3'] }, { nodes: ['n2'] }];
  const verified = {
    log: 'orders',
    differences: [{ startOffset: 40n, endOffset: 80n, variants }],
    omissions: [{ node: 'n3', startOffset: 90n, reason: 'the node is down' }],
  };
  const report = new VerifyReport();
  report.add(
    replicasV1.VerifyLogsResponse.fromPartial({ logsTotal: 3, logsDone: 1, records: 99n, bytes: 900n, verified }),
  );
  report.endEarly('the server stops');
  expect(report.status).toBe(1);
  expect(report.result.text.split('\n')).toEqual([
    'different: orders, offsets 40 to 79: n1, n3 versus n2',
    'not compared: 2 remaining logs: the server stops',
    'not compared on n3: the node is down (orders from offset 90)',
    'compared 99 records (900 B) in 1 log: the replicas of 1 log differ',
    '',
  ]);
});

it('names the missing objects of an archive, with status 1', () => {
  const verified = { log: 'orders', missingObjects: { names: ['s3://acme/7'] } };
  const report = new VerifyReport();
  report.add(replicasV1.VerifyLogsResponse.fromPartial({ logsTotal: 1, logsDone: 1, verified }));
  expect(report.status).toBe(1);
  expect(report.result.text).toMatch(/^missing in the archive of orders: s3:.*7\n.*: archived records are missing\n$/);
  expect(report.result.json).toMatchObject({ missingObjects: [{ log: 'orders', object: 's3://acme/7' }] });
});
