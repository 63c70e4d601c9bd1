import { expect, it } from 'vitest';
import { TopicPattern } from '../src/topic-pattern.js';

const names = ['a', 'b', 'ab', 'aab', 'aaab', 'abab', 'A', 'Ab', 'a.b', 'a-1', 'a_b', '12', 'orders', 'orders-eu'];
const matched = (text: string) => names.filter((name) => new TopicPattern(text).matches(name));

it.each([
  ...['a', 'a|b', 'a*b', 'a+?b', 'a?b', '(ab)+', '(a|)b', '(a*)*b', 'a{2}b', 'a{2,}b', 'a{0,2}b', 'a.b', 'a\\.b'],
  ...['[a-b]+', '[^a]', '[a-]+1', '[\\d.]+', '\\w+', '\\D\\W\\S', '\\x61', 'a\\b.*', 'a\\B.*', 'a^b', 'a$b', 'a{,'],
  ...['(^orders.*)|(^a$)', '.*(?:(?:ders)|(?:^1)).*', '(?<name>a)b', 'é|b'],
])('matches whole names with %s, as JavaScript does', (text) => {
  expect(matched(text)).toEqual(names.filter((name) => new RegExp(`^(?:${text})$`).test(name)));
});

it.each([
  ['(?i)a', ['a', 'A']],
  ['(?i:A)b', ['ab', 'Ab']],
  ['((?i)a)B|(?i)[^a]', ['b']],
  ['(?i)(?-i:A)B', ['Ab']],
  ['\\Qa.\\Eb', ['a.b']],
  ['\\A[[:upper:]][[:^digit:]]\\z', ['Ab']],
  ['\\p{Lu}|\\pN+|\\p{Greek}', ['A', '12']],
  ['\\PL\\p{^Latin}', ['12']],
  ['(?P<x>\\141)\\x{62}', ['ab']],
  ['[]a]', ['a']],
])('knows the syntax of RE2 in %s', (text, expected) => {
  expect(matched(text)).toEqual(expected);
});

it.each([
  ...['(a', 'a)', '[a', '[b-a]', '*', 'a**', 'a{2,1}', 'a{1001}', '(?=a)', '(a)\\1', '\\', '\\y', '\\p{Nope}'],
  ...['[[:nope:]]', 'a'.repeat(4097), '(.?){1000}'.repeat(100), '(((){1000}){1000}){1000}', '('.repeat(2000)],
])('refuses the invalid or huge pattern %#', (text) => {
  expect(() => new TopicPattern(text)).toThrow(expect.objectContaining({ code: 'INVALID_REGULAR_EXPRESSION' }));
});

it('answers where backtracking would never end', () => {
  for (const text of ['(a+)+b', '(.*a){100}b']) expect(new TopicPattern(text).matches('a'.repeat(249))).toBe(false);
});
