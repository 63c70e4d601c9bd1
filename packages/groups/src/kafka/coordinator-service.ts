import { type Handlers, notLeader } from '@commitlog/api';
import type { coordinatorV1 } from '@commitlog/api/peer';
import type { SystemGroup } from '@commitlog/cluster';
import { answerKafkaCall, type KafkaCoordinator } from './kafka-calls.js';

const partBytes = 2 ** 20;
const retryAfterMs = 100;

/** Requests of Kafka's clients about groups that other nodes pass on. */
export function coordinatorService(
  coordinator: KafkaCoordinator,
  system: Pick<SystemGroup, 'isLeader'>,
): Handlers<typeof coordinatorV1.CoordinatorServiceDefinition> {
  return {
    callKafkaGroups: async ({ call }, { signal }, responses) => {
      // A round would take the groups from the coordinator.
      if (!system.isLeader) throw notLeader(undefined, retryAfterMs);
      const answer = await answerKafkaCall(call, coordinator, signal);
      for (let at = 0; at < answer.length; at += partBytes) {
        await responses.write({ part: answer.subarray(at, at + partBytes) });
      }
    },
  };
}
