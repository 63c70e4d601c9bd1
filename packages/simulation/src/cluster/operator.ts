import type { Sometimes } from '../world/sometimes.js';
import type { Service, SimulatedMember } from './member.js';
import type { World } from './world.js';

/**
 * Replaces a member whose disk was wiped with its new member, first as a learner, then as a voter,
 * one at a time.
 */
export class Operator<Member extends SimulatedMember<Service>> {
  readonly #world: World;
  readonly #sometimes: Sometimes;
  readonly #members: readonly Member[];
  /** The wiped member that has not been replaced yet. */
  wiped: Member | undefined;
  isDone = false;

  constructor(world: World, sometimes: Sometimes, members: readonly Member[]) {
    this.#world = world;
    this.#sometimes = sometimes;
    this.#members = members;
  }

  async run(): Promise<void> {
    this.isDone = false;
    while (!this.#world.isHealed || this.wiped !== undefined) {
      await this.#world.wait(200);
      if (this.wiped !== undefined) await this.#swap(this.wiped);
    }
    this.isDone = true;
  }

  async #swap(wiped: Member): Promise<void> {
    const leader = this.#members.find((member) => member.isLeader);
    const id = wiped.service?.member.self;
    if (leader?.service === undefined || id === undefined) return;
    const { configuration, members, commitIndex } = leader.service.member.status;
    const { voters, outgoing, learners } = configuration.configuration;
    if (outgoing.length > 0) return;
    if (voters.includes(id)) {
      if (commitIndex < configuration.index) return;
      this.#sometimes.reached('a wiped disk was swapped for its former self');
      this.wiped = undefined;
      return;
    }
    const former = voters.find((voter) => voter.startsWith(`${wiped.node}@`));
    if (former === undefined) this.#world.violated('members', `${wiped.node} has left ${JSON.stringify(voters)}`);
    const isKnown = learners.includes(id);
    const isCaughtUp = members.some(({ member, isCaughtUp }) => member === id && isCaughtUp);
    if (isKnown && !isCaughtUp) return;
    const wanted = isKnown
      ? [voters.map((voter) => (voter === former ? id : voter)), learners.filter((each) => each !== id)]
      : [voters, [...learners, id]];
    this.#world.trace('change', { voters: wanted[0], learners: wanted[1] });
    await leader.ask(
      ({ member }) => member.changeMembers(configuration.index, wanted[0]!, wanted[1]!),
      (error): error is Error => error instanceof Error,
    );
  }
}
