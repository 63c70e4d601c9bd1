import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { Policy } from '../../src/acl/policy.js';
import { defaultModelPath } from '../../src/index.js';
import { hasRight } from '../../src/token/token-rights.js';

const ours = readFileSync(defaultModelPath, 'utf8');
const models = {
  ours,
  literal: ours.replace('keyMatch(r.obj, p.obj)', 'r.obj == p.obj'),
  patterns: ours.replace(
    /^m = .*/m,
    'm = regexMatch(r.sub, p.sub) && regexMatch(r.obj, p.obj) && regexMatch(r.act, p.act)',
  ),
  priorities: ours.replace('p = sub', 'p = priority, sub').replace(/^e = .*/m, 'e = priority(p.eft) || deny'),
  open: ours.replace(/^e = .*/m, 'e = !some(where (p.eft == deny))'),
  roles: ours.replace('g = _, _', 'g = _, _\ng2 = _, _').replace('keyMatch(r.obj, p.obj)', 'g2(r.obj, p.obj)'),
};

function read(lines: readonly string[], model = ours): Promise<Policy> {
  const actions = new Set(['produce', 'consume', 'join', 'admin', 'describe']);
  return Policy.read({ text: model, path: 'model' }, { text: `${lines.join('\n')}\n`, path: 'policy' }, actions);
}

describe('a denial of a partitioned log', () => {
  const lines = ['p, ann, *, *, allow', 'p, ann, a/secret, consume, deny'];
  const partitionsMax = 1024;
  const last = `a/secret/${partitionsMax - 1}`;
  const covered = [last, ...['0', '3.dead', '3.1a2b3c4d-2.dead', '3.dead.dead'].map((end) => `a/secret/${end}`)];
  const others = ['x', '01', '3.bak', '3/0', partitionsMax].map((end) => `a/secret/${end}`);

  it.each(['ours', 'literal', 'open'] as const)('covers partitions and dead letters in the model %s', async (model) => {
    const policy = await read(lines, models[model]);
    for (const log of covered) {
      expect(policy.decide('ann', 'consume', log)).toMatchObject({ isAllowed: false, line: { number: 2 } });
      expect(policy.decide('ann', 'produce', log).isAllowed).toBe(true);
    }
    const denied = [...others, 'a/secret-2/0'].filter((log) => !policy.decide('ann', 'consume', log).isAllowed);
    expect(denied).toEqual([]);
  });

  it('applies to requests without an identity', async () => {
    const policy = await read(['p, anonymous, *, consume, allow', 'p, *, secret, *, deny']);
    expect(['secret/0', 'news/0'].map((log) => policy.decide('anonymous', 'consume', log).isAllowed)).toEqual([
      false,
      true,
    ]);
  });

  it('covers no group, and has no counterpart that allows', async () => {
    const policy = await read(['p, ann, *, *, allow', 'p, ann, a, *, deny', 'p, bob, a, consume, allow']);
    expect(policy.decide('ann', 'join', 'a/0').isAllowed).toBe(true);
    expect(policy.decide('bob', 'consume', 'a/0').isAllowed).toBe(false);
  });

  it('yields only to a rule with a higher priority', async () => {
    const rules = [
      '9, ann, *, *, deny',
      '5, ann, a*, *, allow',
      '3, ann, ab, *, deny',
      '1, ann, ab/1, *, allow',
      '5, ann, c/*, *, allow',
    ];
    const policy = await read(
      rules.map((rule) => `p, ${rule}`),
      models.priorities,
    );
    const allowed = ['a/0', 'ab/0', 'ab/1', 'c/0', 'd/0'].filter(
      (log) => policy.decide('ann', 'consume', log).isAllowed,
    );
    expect(allowed).toEqual(['a/0', 'ab/1', 'c/0']);
  });

  it.each([
    [['1, ann, *, *, allow', '2, ann, orders, *, deny'], ['news/0']],
    [
      ['1, ann, orders/0, *, allow', '2, ann, orders, *, deny', '3, ann, *, *, allow'],
      ['orders/0', 'news/0'],
    ],
  ])('yields only to the name of a partition if the model compares whole names: %j', async (rules, allowed) => {
    const model = models.priorities.replace('keyMatch(r.obj, p.obj)', 'r.obj == p.obj');
    const policy = await read(
      rules.map((rule) => `p, ${rule}`),
      model,
    );
    const logs = ['orders', 'orders/0', 'orders/1', 'news/0'];
    expect(logs.filter((log) => policy.decide('ann', 'consume', log).isAllowed)).toEqual(allowed);
  });
});

describe('a rule for a group', () => {
  const adminOf = (policy: Policy, name: string) =>
    (['log', 'group'] as const).filter((kind) => policy.decide('ops', 'admin', name, kind).isAllowed);

  it.each(['ours', 'literal', 'patterns', 'roles'] as const)(
    'allows nothing on a log in the model %s',
    async (model) => {
      const policy = await read(['p, ops, group:billing, admin, allow'], models[model]);
      expect(['billing', 'other', '*'].map((name) => adminOf(policy, name))).toEqual([['group'], [], []]);
    },
  );

  it.each([
    [['billing, admin, allow'], 'billing', ['log', 'group']],
    [['group:*, *, allow'], '*', ['group']],
    [['group:connect-my sink, admin, allow'], 'connect-my sink', ['group']],
    [['g*, admin, allow', 'group:other, admin, allow'], 'billing', []],
    [['*, admin, allow', 'group:bill*, admin, deny'], 'billing', ['log']],
    [['group:billing, admin, allow', 'billing, admin, deny'], 'billing', []],
  ])('%j allows admin for %s as %j', async (rules, name, kinds) => {
    expect(adminOf(await read(rules.map((rule) => `p, ops, ${rule}`)), name)).toEqual(kinds);
  });

  it('decides about join, like a rule without the prefix', async () => {
    const policy = await read(['p, ann, group:a, join, allow', 'p, ann, b, join, allow']);
    expect(['a', 'b', 'c', 'group:a'].filter((group) => policy.decide('ann', 'join', group).isAllowed)).toEqual([
      'a',
      'b',
    ]);
  });

  it('can be a member of a role of names', async () => {
    const policy = await read(['p, ops, finance, admin, allow', 'g2, group:billing, finance'], models.roles);
    expect(adminOf(policy, 'billing')).toEqual(['group']);
  });

  it.each([
    ['group:, join', 'a value is empty'],
    ['group: billing, join', 'right after "group:"'],
    ['group:a*b, join', 'right after "group:"'],
    ['Group:billing, join', 'nor "group:"'],
    ['group:billing, consume', 'expected join, admin or describe'],
  ])('is refused as "%s"', async (rule, problem) => {
    await expect(read([`p, ops, ${rule}, deny`])).rejects.toThrow(problem);
  });

  it('has a counterpart in tokens', () => {
    const rights = { logs: ['orders'], allow: ['consume'], adminGroups: ['bill*'] };
    expect(hasRight(rights, 'admin', 'billing', 'group')).toBe(true);
    expect(hasRight(rights, 'admin', 'billing', 'log')).toBe(false);
    expect(hasRight(rights, 'admin', 'orders', 'group')).toBe(false);
    expect(hasRight(rights, 'join', 'billing', 'group')).toBe(false);
  });
});

describe('the action describe', () => {
  it.each(['ours', 'literal', 'open'] as const)('needs a rule that names it in the model %s', async (model) => {
    const denials = ['consume', 'join', 'admin'].map((action) => `p, *, secret, ${action}, deny`);
    const policy = await read(['p, *, *, *, allow', ...denials, 'p, monitor, *, describe, allow'], models[model]);
    for (const kind of ['log', 'group'] as const) {
      expect(policy.decide('ann', 'describe', 'secret', kind).isAllowed).toBe(false);
      expect(policy.decide('anonymous', 'describe', 'secret', kind).isAllowed).toBe(false);
      expect(policy.decide('monitor', 'describe', 'secret', kind).isAllowed).toBe(true);
    }
  });

  it.each([
    ['log', ['*'], true],
    ['log', ['consume', 'admin'], true],
    ['log', ['produce', 'consume', 'join'], false],
    ['log', ['produce', 'admin'], false],
    ['group', ['join'], true],
    ['group', ['admin'], true],
    ['group', ['consume'], false],
  ] as const)('follows for a %s from %j: %s', async (kind, actions, isAllowed) => {
    const policy = await read(actions.map((action) => `p, ann, billing, ${action}, allow`));
    expect(policy.decide('ann', 'describe', 'billing', kind).isAllowed).toBe(isAllowed);
  });

  it.each(['*', 'describe'])('is overridden by a denial of %s, also for partitions', async (action) => {
    const policy = await read(['p, ann, *, describe, allow', `p, ann, secret, ${action}, deny`]);
    const allowed = ['secret', 'secret/0', 'news'].filter((log) => policy.decide('ann', 'describe', log).isAllowed);
    expect(allowed).toEqual(['news']);
  });

  it.each([
    [{}, true],
    [{ logs: ['bill*'], allow: ['describe'] }, true],
    [{ logs: ['orders'], allow: ['describe'] }, false],
    [{ allow: ['consume'] }, false],
    [{ join: ['other'] }, false],
  ])('is in the token %j for a group: %s', (rights, isIncluded) => {
    expect(hasRight(rights, 'describe', 'billing', 'group')).toBe(isIncluded);
  });
});
