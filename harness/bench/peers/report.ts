import { medianBy, rounded } from '../../../scripts/kit/statistics.js';
import { type CaseName, caseNames, type Speed, type Speeds, type SystemName } from './system.js';

/** What was measured of a system: in each case the median of the rounds. */
export type SystemResult = Speeds & {
  /** The most memory that one of its nodes had in a round. */
  readonly peakRssMb: number;
};

/** `null` for systems that were not measured. */
export type Results = Readonly<Record<SystemName, SystemResult | null>>;

/** Of each case the round with the median speed. */
export function summaryOf(rounds: readonly SystemResult[]): SystemResult {
  const middleOf = (name: CaseName): Speed => medianBy(rounds, (round) => round[name].recordsPerSecond)[name];
  const speeds = Object.fromEntries(caseNames.map((name) => [name, middleOf(name)])) as Speeds;
  return { ...speeds, peakRssMb: Math.max(...rounds.map(({ peakRssMb }) => peakRssMb)) };
}

/** Commitlog's figures divided by those of others. `null` if one of them was not measured. */
export function ratiosOf({ commitlog, etcd, natsSync, nats, kafka }: Results) {
  const ratio = (other: SystemResult | null, figure: (result: SystemResult) => number | null): number | null => {
    const [ours, theirs] = [commitlog && figure(commitlog), other && figure(other)];
    return ours === null || !theirs ? null : rounded(ours / theirs, 2);
  };
  return {
    oneP50ToEtcd: ratio(etcd, ({ one }) => one.p50Ms),
    oneP50ToNatsSync: ratio(natsSync, ({ one }) => one.p50Ms),
    inFlight64ToNatsSync: ratio(natsSync, ({ inFlight64 }) => inFlight64.recordsPerSecond),
    inFlight1000ToNatsSync: ratio(natsSync, ({ inFlight1000 }) => inFlight1000.recordsPerSecond),
    mostToKafka: ratio(kafka, ({ most }) => most.recordsPerSecond),
    readToNats: ratio(nats, ({ read }) => read.recordsPerSecond),
  };
}
