import { isLogName } from '@commitlog/api';
import { expect, it } from 'vitest';
import { isLogPattern } from '../../src/acl/log-pattern.js';

it.each(['_schemas', 'shops/_eu', 'x'.repeat(249), 'x'.repeat(250), '-a', '.a', 'a..b', 'a/', 'ü'])(
  'lets policies and tokens name exactly the logs that can exist (%#)',
  (name) => {
    expect([isLogPattern(name), isLogPattern(`${name}/*`)]).toEqual([isLogName(name), isLogName(name)]);
  },
);
