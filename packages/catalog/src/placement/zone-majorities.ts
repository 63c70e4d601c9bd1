import { type Alarm, countInZone } from '@commitlog/cluster';
import type { Nodes, Zones } from './placement.js';

/** With fewer zones, one of them always has the majority. */
const zonesMin = 3;
/** Maximum number of Raft groups that a warning names. */
const namesMax = 5;

/** What stops if a zone fails. */
interface Dependents {
  readonly names: string[];
  unnamedLogs: number;
}

/**
 * Collects the Raft groups that have a majority of their voters in one zone. Placement prefers that
 * to a missing replica, so operators must learn of it before they take the zone down.
 */
export class ZoneMajorities {
  /** Whether the members, up or down, have enough zones to survive the failure of any one. */
  readonly areAvoidable: boolean;
  readonly #zones: Zones;
  readonly #byZone: Map<string | undefined, Dependents> = new Map();

  constructor(nodes: Nodes, zones: Zones) {
    const ofMembers = [...zones].filter(([node]) => nodes.has(node) && nodes.get(node) !== 'removed');
    this.areAvoidable = new Set(ofMembers.map(([, zone]) => zone)).size >= zonesMin;
    this.#zones = zones;
  }

  /** @param name what the warning calls the group */
  addGroup(name: string, voters: readonly string[]): void {
    const dependents = this.#ofMajorityZone(voters);
    if (dependents === undefined) return;
    if (dependents.names.length < namesMax) dependents.names.push(name);
    else dependents.unnamedLogs += 1;
  }

  /** Adds the logs of one carrier. */
  addSmallLogs(count: number, voters: readonly string[]): void {
    const dependents = count > 0 ? this.#ofMajorityZone(voters) : undefined;
    if (dependents !== undefined) dependents.unnamedLogs += count;
  }

  /** One warning for each zone that has a majority. */
  alarms(): Alarm[] {
    return Array.from(this.#byZone, ([zone, dependents]) => {
      const subject = zone === undefined ? 'The nodes without a zone have' : `The nodes of zone "${zone}" have`;
      const remedy =
        zone === undefined
          ? 'Set `zone` on each of them'
          : 'Keep them running, and make sure that two other zones have enough nodes that are up, not drained and not full';
      const message = `${subject} a majority of the voters of ${listOf(dependents)}, which would stop if these nodes failed. ${remedy}. The cluster then spreads the voters by itself.`;
      return { kind: 'zone-majority', message, isWarning: true };
    });
  }

  #ofMajorityZone(voters: readonly string[]): Dependents | undefined {
    if (!this.areAvoidable || voters.length === 1) return undefined;
    const node = voters.find((voter) => countInZone(voter, voters, this.#zones) > voters.length / 2);
    if (node === undefined) return undefined;
    const zone = this.#zones.get(node);
    if (!this.#byZone.has(zone)) this.#byZone.set(zone, { names: [], unnamedLogs: 0 });
    return this.#byZone.get(zone);
  }
}

function listOf({ names, unnamedLogs }: Dependents): string {
  const logs = unnamedLogs === 1 ? 'log' : 'logs';
  if (names.length === 0) return `${unnamedLogs} small ${logs}`;
  return names.join(', ') + (unnamedLogs > 0 ? ` and ${unnamedLogs} more ${logs}` : '');
}
