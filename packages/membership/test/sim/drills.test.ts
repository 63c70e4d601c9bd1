import { expect, test } from 'vitest';
import { calmNetwork, SimCluster } from '../../sim/cluster.js';
import { startAcquainted } from '../../sim/drills/acquainted.js';
import { haveConverged } from '../../sim/views.js';
import { profiles } from '../../src/index.js';

test('a drill begins only when all members know each other', () => {
  let late = 0;
  for (let seed = 0; seed < 20; seed++) {
    const settings = { ...profiles.lan, retransmitMult: 1 };
    const cluster = new SimCluster({ seed: `${seed}`, nodes: 12, settings, network: calmNetwork, isEncrypted: false });
    startAcquainted(cluster);
    expect(haveConverged(cluster)).toBe(true);
    if (cluster.nowMs > 5_000) late += 1;
  }
  expect(late).toBeGreaterThan(0);
});
