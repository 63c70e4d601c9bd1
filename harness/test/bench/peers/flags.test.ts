import { expect, it } from 'vitest';
import { parseFlags } from '../../../bench/peers/flags.js';

it('measures all systems in three rounds by default', () => {
  expect(parseFlags([])).toEqual({
    systems: ['commitlog', 'etcd', 'natsSync', 'nats', 'kafka'],
    rounds: 3,
    seconds: 3,
    json: false,
  });
});

it('measures only the systems that are listed', () => {
  expect(parseFlags(['--systems', 'commitlog, natsSync', '--rounds', '1']).systems).toEqual(['commitlog', 'natsSync']);
});

it('names the known systems when a system is unknown', () => {
  expect(() => parseFlags(['--systems', 'etcd,redis'])).toThrow(
    '--systems must list some of commitlog, etcd, natsSync, nats, kafka, separated by commas, got "redis"',
  );
});
