import { KafkaError } from '../src/index.js';

/** The code and message of the KafkaError that an action throws, or `accepted`. */
export function refusalOf(action: () => unknown): string {
  try {
    action();
    return 'accepted';
  } catch (error) {
    if (error instanceof KafkaError) return `${error.code}: ${error.message}`;
    throw error;
  }
}
