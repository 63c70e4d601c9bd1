import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { Policy } from '../../src/acl/policy.js';
import { AuthError, defaultModelPath, defaultPolicyPath } from '../../src/index.js';

const actions = new Set(['produce', 'consume', 'join', 'admin']);
const ourModel = readFileSync(defaultModelPath, 'utf8');
const ourPolicy = readFileSync(defaultPolicyPath, 'utf8');

/** The model of the older service. Its file has no final line feed. */
const literalModel = `[request_definition]
r = sub, obj, act

[policy_definition]
p = sub, obj, act

[policy_effect]
e = some(where (p.eft == allow))

[matchers]
m = r.sub == p.sub && r.obj == p.obj && r.act == p.act`;
const literalModelWithDeny = literalModel
  .replace('p = sub, obj, act', 'p = sub, obj, act, eft')
  .replace('some(where (p.eft == allow))', 'some(where (p.eft == allow)) && !some(where (p.eft == deny))');

const read = (policy: string, model: string = ourModel): Promise<Policy> =>
  Policy.read({ text: model, path: 'model.conf' }, { text: policy, path: 'policy.csv' }, actions);
const lines = (...written: string[]): string => `${written.join('\n')}\n`;

describe('subjects of an external issuer', () => {
  it('are matched by name and by prefix, in rules and in roles', async () => {
    const long = `jwt:${'a'.repeat(255)}`;
    const policy = await read(
      lines(
        'p, jwt:*, news, consume, allow',
        'p, jwt:guest|*, news, consume, deny',
        'p, role:shop, orders, consume, allow',
        'g, jwt:system:serviceaccount:shop:*, role:shop',
        `g, ${long}, role:shop`,
      ),
    );
    const logsOf = (subject: string) =>
      ['news', 'orders'].filter((log) => policy.decide(subject, 'consume', log).isAllowed);
    for (const subject of [long, 'jwt:system:serviceaccount:shop:till'])
      expect(logsOf(subject)).toEqual(['news', 'orders']);
    expect(logsOf('jwt:system:serviceaccount:shop2:till')).toEqual(['news']);
    expect(['jwt:guest|7', 'jwt:guest|', 'jwt', 'shop', 'anonymous'].flatMap(logsOf)).toEqual([]);
  });

  it('cannot be named by a pattern that would match nothing', async () => {
    await expect(read(lines('p, jwt:*@example.com, *, consume, deny'))).rejects.toThrow('can only end a prefix');
    await expect(read(lines('p, jwt:*, *, consume'), literalModel)).rejects.toThrow('use a model with roles');
  });
});

describe('the default model', () => {
  it('matches logs by name and by prefix', async () => {
    const policy = await read(lines('p, shop, orders-*, produce, allow', 'p, shop, audit, consume, allow'));
    const may = (action: string, log: string): boolean => policy.decide('shop', action, log).isAllowed;
    expect([may('produce', 'orders-eu'), may('produce', 'orders-'), may('consume', 'audit')]).toEqual([
      true,
      true,
      true,
    ]);
    expect([may('produce', 'orders'), may('produce', 'xorders-eu'), may('produce', 'audit')]).toEqual([
      false,
      false,
      false,
    ]);
    expect([may('consume', 'orders-eu'), may('consume', 'audit-2'), may('admin', '*')]).toEqual([false, false, false]);
    expect(policy.decide('shopper', 'produce', 'orders-eu').isAllowed).toBe(false);
  });

  it('matches logs whose names have several parts', async () => {
    const policy = await read(lines('p, shop, orders/*, produce, allow', 'p, shop, orders/secret, produce, deny'));
    const may = (log: string): boolean => policy.decide('shop', 'produce', log).isAllowed;
    expect(['orders/eu', 'orders/eu/1', 'orders', 'orders/secret'].map(may)).toEqual([true, true, false, false]);
  });

  it('matches * as subject, action and log', async () => {
    const policy = await read(lines('p, *, public-*, consume, allow', 'p, boss, *, *, allow'));
    expect(policy.decide('anyone', 'consume', 'public-news').isAllowed).toBe(true);
    expect(policy.decide('anyone', 'produce', 'public-news').isAllowed).toBe(false);
    expect(policy.decide('boss', 'admin', '*').isAllowed).toBe(true);
    expect(policy.decide('boss', 'consume', 'any-log').isAllowed).toBe(true);
  });

  it('grants the rules of a role to its members, through other roles too', async () => {
    const policy = await read(
      lines(
        'p, role:reader, *, consume, allow',
        'g, role:writer, role:reader',
        'p, role:writer, *, produce, allow',
        'g, ann, role:writer',
      ),
    );
    expect(policy.decide('ann', 'consume', 'x').isAllowed).toBe(true);
    expect(policy.decide('ann', 'produce', 'x').isAllowed).toBe(true);
    expect(policy.decide('bob', 'consume', 'x').isAllowed).toBe(false);
  });

  it('applies a denial that is inherited through 40 roles', async () => {
    const chain = Array.from({ length: 40 }, (_, at) => [
      `p, role:${at}, x, admin, allow`,
      `g, role:${at}, role:${at + 1}`,
    ]);
    const policy = await read(
      lines('p, ann, *, consume, allow', 'g, ann, role:0', ...chain.flat(), 'p, role:40, secret, consume, deny'),
    );
    expect(policy.decide('ann', 'consume', 'news').isAllowed).toBe(true);
    expect(policy.decide('ann', 'consume', 'secret').isAllowed).toBe(false);
    expect(policy.decide('bob', 'consume', 'news').isAllowed).toBe(false);
  });

  it('accepts roles that are members of each other', async () => {
    const roles = Array.from({ length: 60 }, (_, at) => `role:${at}`);
    const all = roles.flatMap((role) => roles.map((other) => `g, ${role}, ${other}`));
    const rules = roles.map((role) => `p, ${role}, x, admin, allow`);
    const policy = await read(lines(...rules, ...all, 'g, ann, role:0', 'p, role:other, y, consume, allow'));
    expect(policy.decide('ann', 'admin', 'x').isAllowed).toBe(true);
    expect(policy.decide('ann', 'consume', 'y').isAllowed).toBe(false);
  });

  it('accepts quoted names with commas and quotes', async () => {
    const policy = await read(
      lines('p, "Jürgen, the ""first""", news, consume, allow', 'p, a#b, news, consume, allow'),
    );
    expect(policy.decide('Jürgen, the "first"', 'consume', 'news').isAllowed).toBe(true);
    expect(policy.decide('a#b', 'consume', 'news').isAllowed).toBe(true);
    expect(policy.decide('Jürgen', 'consume', 'news').isAllowed).toBe(false);
  });

  it.each([0, 1])('lets a denial win, also when it is line %i', async (at) => {
    const written = ['p, role:staff, *, consume, allow', 'g, intern, role:staff'];
    written.splice(at, 0, 'p, intern, secret-*, consume, deny');
    const policy = await read(lines(...written));
    expect(policy.decide('intern', 'consume', 'secret-1').isAllowed).toBe(false);
    expect(policy.decide('intern', 'consume', 'news').isAllowed).toBe(true);
  });

  it('allows by a rule without effect', async () => {
    const policy = await read(lines('p, root, *, produce', 'p, root, *, consume'));
    expect(policy.decide('root', 'produce', 'default').isAllowed).toBe(true);
    expect(policy.decide('root', 'admin', '*').isAllowed).toBe(false);
  });

  it('comes with a policy that allows everything to root alone', async () => {
    const policy = await read(ourPolicy);
    for (const action of actions) {
      expect(policy.decide('root', action, 'default').isAllowed).toBe(true);
      expect(policy.decide('other', action, 'default').isAllowed).toBe(false);
    }
  });
});

describe('a decision', () => {
  it('names the line that decided', async () => {
    const policy = await read(lines('# who', '', 'p, root, *, produce, allow', 'p, root, secret, produce, deny'));
    expect(policy.decide('root', 'produce', 'news')).toEqual({
      isAllowed: true,
      line: { number: 3, text: 'p, root, *, produce, allow' },
      reason: 'line 3 of policy.csv allows it: p, root, *, produce, allow',
    });
    expect(policy.decide('root', 'produce', 'secret')).toMatchObject({ isAllowed: false, line: { number: 4 } });
    expect(policy.decide('root', 'consume', 'news')).toEqual({ isAllowed: false, reason: 'no line allows it' });
  });
});

describe('a request without an identity', () => {
  const may = async (log: string, ...written: string[]): Promise<boolean> =>
    (await read(lines(...written))).decide('anonymous', 'consume', log).isAllowed;

  it('is allowed only by lines that name anonymous, or a role of it', async () => {
    expect(await may('news', 'p, *, *, *, allow')).toBe(false);
    expect(await may('news', 'p, *, *, *, allow', 'p, anonymous, news, consume, allow')).toBe(true);
    expect(await may('news', 'p, role:public, news, consume, allow', 'g, anonymous, role:public')).toBe(true);
  });

  it('is denied by all lines that deny', async () => {
    const allowed = 'p, anonymous, *, consume, allow';
    expect(await may('secret', allowed, 'p, *, secret, consume, deny')).toBe(false);
    expect(await may('news', allowed, 'p, *, secret, consume, deny')).toBe(true);
  });

  it('is denied by a model that allows what no line denies', async () => {
    const model = ourModel.replace('some(where (p.eft == allow)) && ', '');
    const policy = await read(lines('p, bob, news, consume, deny'), model);
    expect(['alice', 'anonymous'].map((who) => policy.decide(who, 'consume', 'news').isAllowed)).toEqual([true, false]);
  });
});

describe('a literal model', () => {
  it('also applies rules for * to each log', async () => {
    const policy = await read('p, root, *, produce\np, root, *, consume', literalModel);
    expect(policy.decide('root', 'produce', 'default')).toMatchObject({ isAllowed: true, line: { number: 1 } });
    expect(policy.decide('root', 'consume', '*')).toMatchObject({ isAllowed: true, line: { number: 2 } });
    expect(policy.decide('other', 'produce', 'default').isAllowed).toBe(false);
    const named = await read(lines('p, ann, news, consume'), literalModel);
    expect(named.decide('ann', 'consume', 'news').isAllowed).toBe(true);
    expect(named.decide('ann', 'consume', 'other').isAllowed).toBe(false);
    expect(named.decide('ann', 'consume', '*').isAllowed).toBe(false);
  });

  it('lets a denial for the log or for * win', async () => {
    const deniesOne = await read(
      lines('p, root, *, consume, allow', 'p, root, secret, consume, deny'),
      literalModelWithDeny,
    );
    expect(deniesOne.decide('root', 'consume', 'secret')).toMatchObject({ isAllowed: false, line: { number: 2 } });
    expect(deniesOne.decide('root', 'consume', 'news').isAllowed).toBe(true);
    const deniesAll = await read(
      lines('p, root, news, consume, allow', 'p, root, *, consume, deny'),
      literalModelWithDeny,
    );
    expect(deniesAll.decide('root', 'consume', 'news')).toMatchObject({ isAllowed: false, line: { number: 2 } });
  });

  it('compiles each regular expression once', async () => {
    const model = literalModel.replace('r.obj == p.obj', 'regexMatch(r.obj, p.obj)');
    const policy = await read(lines('p, ann, ^[^s].*$, consume'), model);
    const compiled: unknown[] = [];
    const construct: ProxyHandler<RegExpConstructor>['construct'] = (target, values, newTarget) => {
      compiled.push(values[0]);
      return Reflect.construct(target, values, newTarget) as RegExp;
    };
    vi.stubGlobal('RegExp', new Proxy(RegExp, { construct }));
    const answers = ['news', 'weather', 'secret'].map((log) => policy.decide('ann', 'consume', log).isAllowed);
    vi.unstubAllGlobals();
    expect(answers).toEqual([true, true, false]);
    expect(compiled).not.toContain('^[^s].*$');
  });

  it('does not apply * as a log name to patterns', async () => {
    const model = literalModel.replace('r.obj == p.obj', 'regexMatch(r.obj, p.obj)');
    const policy = await read(lines('p, ann, ^[^s].*$, consume'), model);
    expect(policy.decide('ann', 'consume', 'news').isAllowed).toBe(true);
    expect(policy.decide('ann', 'consume', 'secret').isAllowed).toBe(false);
  });
});

describe('a model with priorities', () => {
  const model = ourModel
    .replace('p = sub, obj, act, eft', 'p = priority, sub, obj, act, eft')
    .replace(/e = .*/, 'e = priority(p.eft) || deny');

  it('lets the smallest number decide in any order of lines', async () => {
    const policy = await read(lines('p, 10, ann, *, consume, deny', 'p, 9, ann, news, consume, allow'), model);
    expect(policy.decide('ann', 'consume', 'news')).toMatchObject({ isAllowed: true, line: { number: 2 } });
    expect(policy.decide('ann', 'consume', 'other')).toMatchObject({ isAllowed: false, line: { number: 1 } });
  });

  it('refuses a priority that is no integer', async () => {
    await expect(read(lines('p, high, ann, *, consume, deny'), model)).rejects.toThrow(/line 1: expected an integer/);
  });
});

it('reads a long policy in slices, so that other work continues', async () => {
  const [model, policy] = [
    { text: ourModel, path: 'model.conf' },
    { text: 'p, ann, *, consume, allow\n'.repeat(1000), path: 'policy.csv' },
  ] as const;
  let turns = 0;
  await Policy.read(model, policy, actions, async () => {
    turns += 1;
  });
  expect(turns).toBeGreaterThanOrEqual(1000);
});

describe('a policy is refused when', () => {
  it.each([
    ['it is empty', '', /empty/],
    ['it has only spaces', ' \n\n', /empty/],
    ['it has only comments', '# nothing\n', /no rule/],
    ['it has roles but no rule', 'g, ann, role:x\n', /no rule/],
    [
      'a line begins with something else',
      'p, root, *, produce, allow\nP, root, *, consume, allow\n',
      /line 2: expected a line that begins with "p,"/,
    ],
    ['a comma is missing', 'p, root, * produce, allow\n', /line 1/],
    ['a value is missing', 'p, root, *\n', /line 1: expected 3 or 4 values|line 1: expected 4/],
    ['a value is too much', 'p, root, *, produce, allow, x\n', /line 1/],
    ['a value is empty', 'p, , *, produce, allow\n', /line 1: a value is empty/],
    ['an action is misspelt', 'p, root, *, prodcue, allow\n', /unknown action "prodcue"/],
    ['an action is in capitals', 'p, root, *, Produce, allow\n', /unknown action "Produce"/],
    ['an effect is misspelt', 'p, root, *, produce, dney\n', /"allow" or "deny"/],
    ['a role is misspelt', 'p, role:a, *, produce, allow\ng, root, role:b\n', /line 2: no rule uses "role:b"/],
    ['* is inside a pattern', 'p, root, or*ders, produce, allow\n', /nor a prefix/],
    ['a log cannot exist', 'p, root, ../etc, produce, allow\n', /neither the name of a log/],
    ['a name has an invisible space', 'p,\u00a0ann, *, consume, deny\n', /line 1: .* invisible character U\+00A0/],
    ['a log has an invisible space', 'p, ann, \u2003orders, consume, deny\n', /line 1: .* invisible character U\+2003/],
    ['a name has an invisible character', 'p, ann\u200b, *, consume, deny\n', /cannot be the name of a client/],
    ['a node is misspelt', 'p, spiffe://Prod/node/n1, *, consume, deny\n', /not of the form spiffe/],
    [
      'a member of a role has an impossible name',
      'p, role:a, *, produce, deny\ng, ann\u00ad, role:a\n',
      /line 2: .* cannot be the name of a client/,
    ],
    ['a line is far too long', `${'p,'.repeat(100_000)}\n`, /line 1: it is longer than 10000 characters/],
    ['brackets do not match', 'p, root, (x, produce, allow\n', /line 1/],
  ])('%s', async (_, policy, why) => {
    await expect(read(policy)).rejects.toMatchObject({ code: 'policy', message: expect.stringMatching(why) });
  });

  it('a log cannot exist, also within a name with parts', async () => {
    for (const log of ['orders/', 'orders//eu', '/*', 'orders/../*']) {
      await expect(read(`p, root, ${log}, produce, allow\n`)).rejects.toThrow(/neither the name of a log/);
    }
  });

  it('a rule would have no effect', async () => {
    const model = literalModel.replace('p = sub, obj, act', 'p = sub, obj, act, eft');
    await expect(read(lines('p, root, *, produce, deny'), model)).rejects.toThrow(/ignores denials/);
    await expect(read(lines('p, root, orders-*, produce'), literalModel)).rejects.toThrow(/matches no log/);
  });

  it('several lines are wrong: each is named', async () => {
    await expect(read('p, a, b\nx\np, root, *, fly, allow\n')).rejects.toThrow(/line 1: .*line 2: .*line 3: /);
  });

  it('the matcher cannot be run with one of the lines, wherever it stands', async () => {
    const model = literalModelWithDeny.replace('r.obj == p.obj', 'regexMatch(r.obj, p.obj)');
    const written = lines(
      'p, ann, ^news, consume, allow',
      'p, bob, ^news, consume, allow',
      'p, ann, [secret, consume, deny',
    );
    await expect(read(written, model)).rejects.toThrow(/policy\.csv: line 3: the matcher of model\.conf cannot be run/);
  });

  it('there are too many lines, before parsing any', async () => {
    let parsed = 0;
    const text = 'p, root, *, produce, allow\n'.repeat(10_001);
    const reading = Policy.read({ text: ourModel, path: 'model.conf' }, { text, path: 'policy.csv' }, actions, () => {
      parsed += 1;
      return undefined;
    });
    await expect(reading).rejects.toThrow(/has 10001 rules and role memberships, expected at most 10000/);
    expect(parsed).toBe(0);
  });

  it('a default file was cut short anywhere', async () => {
    // Without its last line feed a file is complete.
    for (let length = 0; length < ourPolicy.length - 1; length += 1) {
      await expect(read(ourPolicy.slice(0, length))).rejects.toMatchObject({ code: 'policy' });
    }
    for (let length = 0; length < ourModel.length - 1; length += 1) {
      await expect(read(ourPolicy, ourModel.slice(0, length))).rejects.toMatchObject({ code: 'policy' });
    }
  });

  it('another model was cut short anywhere', async () => {
    const policy = lines('p, bob, audit, consume');
    await expect(read(policy, literalModel)).resolves.toBeInstanceOf(Policy);
    for (let length = 0; length < literalModel.length; length += 1) {
      await expect(read(policy, literalModel.slice(0, length))).rejects.toMatchObject({ code: 'policy' });
    }
  });

  it.each([' &&', ' \\'])('the matcher continues on a missing line after "%s"', async (end) => {
    await expect(read(lines('p, bob, audit, consume'), `${literalModel}${end}\n`)).rejects.toMatchObject({
      code: 'policy',
      message: expect.stringMatching(/ends in an operator|continues on a next line/),
    });
  });

  it('its last rule was cut short', async () => {
    const whole = 'p, ann, news, consume, allow\np, bob, news, consume, deny';
    for (let length = whole.indexOf('\n') + 2; length < whole.length; length += 1) {
      await expect(read(whole.slice(0, length))).rejects.toMatchObject({ code: 'policy' });
    }
    await expect(read('p, bob, news, consume,')).rejects.toThrow(/ends in the middle of this line/);
    await expect(read(whole)).resolves.toBeInstanceOf(Policy);
  });
});

describe('a file saved by another program is accepted', () => {
  const expected = lines(
    'p, role:admin, *, admin, allow',
    'p, intern, secret, consume, deny',
    'p, *, *, consume',
    'g, root, role:admin',
  );

  it.each([
    ['without a final line feed', expected.trimEnd()],
    ['with CRLF', expected.replaceAll('\n', '\r\n')],
    [
      'with empty cells and rows',
      'p,role:admin,*,admin,allow\np,intern,secret,consume,deny\np,*,*,consume,\n,,,,\ng,root,role:admin,,\n,,,,\n',
    ],
    [
      'with quoted cells',
      '"p"," role:admin"," *"," admin"," allow"\n"p","intern","secret","consume","deny"\n"p","*","*","consume",""\n"g","root","role:admin","",""\n',
    ],
    [
      'with semicolons',
      'p;role:admin;*;admin;allow\np;intern;secret;consume;deny\np;*;*;consume;\n;;;;\ng;root;role:admin;;\n',
    ],
    ['with tabs', expected.replaceAll(', ', '\t')],
  ])('%s', async (_, text) => {
    const policy = await read(text);
    expect(policy.decide('root', 'admin', '*').isAllowed).toBe(true);
    expect(policy.decide('ann', 'admin', '*').isAllowed).toBe(false);
    expect(policy.decide('intern', 'consume', 'secret').isAllowed).toBe(false);
    expect(policy.decide('intern', 'consume', 'news').isAllowed).toBe(true);
  });

  it.each([',', ';'])('the default policy from a spreadsheet that separates cells by "%s"', async (separator) => {
    const rows = ourPolicy
      .trimEnd()
      .split('\n')
      .map((row) => row.split(','));
    const columns = Math.max(...rows.map((row) => row.length));
    const quoted = (cell: string): string =>
      cell.includes('"') || cell.includes(separator) ? `"${cell.replaceAll('"', '""')}"` : cell;
    const saved = rows.map((row) => Array.from({ length: columns }, (__, at) => quoted(row[at] ?? '')).join(separator));
    const policy = await read(`${saved.join('\r\n')}\r\n`);
    expect(policy.decide('root', 'admin', '*').isAllowed).toBe(true);
    expect(policy.decide('ann', 'admin', '*').isAllowed).toBe(false);
    await expect(read(`${saved.slice(0, -1).join('\r\n')}\r\n`)).rejects.toThrow(/was cut short/);
  });
});

/**
 * The kinds of models in Casbin's documentation that decide by subject, object and action. Its
 * files have no final line feed.
 */
describe('a common Casbin model is accepted', () => {
  const readAndWrite = new Set(['read', 'write']);
  const open = (model: string, policy: string): Promise<Policy> =>
    Policy.read({ text: model, path: 'model.conf' }, { text: policy, path: 'policy.csv' }, readAndWrite);
  const withRoles = (model: string, ...definitions: string[]): string =>
    model
      .replace('[policy_effect]', `[role_definition]\n${definitions.join('\n')}\n\n[policy_effect]`)
      .replace('r.sub == p.sub', 'g(r.sub, p.sub)');

  it('ACL', async () => {
    const policy = await open(literalModel, 'p, alice, data1, read\np, bob, data2, write');
    expect(policy.decide('alice', 'read', 'data1').isAllowed).toBe(true);
    expect(policy.decide('alice', 'read', 'data2').isAllowed).toBe(false);
  });

  it('ACL with superuser', async () => {
    const policy = await open(`${literalModel} || r.sub == "root"`, 'p, alice, data1, read\np, bob, data2, write');
    expect(policy.decide('root', 'write', 'data1').isAllowed).toBe(true);
    expect(policy.decide('alice', 'write', 'data1').isAllowed).toBe(false);
  });

  it('RBAC', async () => {
    const rules = ['p, bob, data2, write', 'p, data2_admin, data2, read', 'p, data2_admin, data2, write'];
    const policy = await open(withRoles(literalModel, 'g = _, _'), [...rules, 'g, alice, data2_admin'].join('\n'));
    expect(policy.decide('alice', 'read', 'data2').isAllowed).toBe(true);
    expect(policy.decide('bob', 'read', 'data2').isAllowed).toBe(false);
  });

  it('RBAC with resource roles', async () => {
    const model = withRoles(literalModel, 'g = _, _', 'g2 = _, _').replace('r.obj == p.obj', 'g2(r.obj, p.obj)');
    const rules = ['p, alice, data1, read', 'p, group_admin, data_group, write'];
    const roles = ['g, alice, group_admin', 'g2, data1, data_group', 'g2, data2, data_group'];
    const policy = await open(model, [...rules, '', ...roles].join('\n'));
    expect(policy.decide('alice', 'write', 'data2').isAllowed).toBe(true);
    expect(policy.decide('alice', 'read', 'data2').isAllowed).toBe(false);
    expect(policy.decide('alice', 'write', 'data3').isAllowed).toBe(false);
    await expect(open(model, [...rules, 'g2, data1, data_gruop'].join('\n'))).rejects.toThrow(
      /no rule uses "data_gruop"/,
    );
  });

  it('RBAC with deny-override', async () => {
    const rules = ['p, data2_admin, data2, write, allow', 'p, alice, data2, write, deny'];
    const model = withRoles(literalModelWithDeny, 'g = _, _');
    const policy = await open(model, [...rules, 'g, alice, data2_admin', 'g, bob, data2_admin'].join('\n'));
    expect(policy.decide('bob', 'write', 'data2').isAllowed).toBe(true);
    expect(policy.decide('alice', 'write', 'data2').isAllowed).toBe(false);
  });
});

describe('a model is refused when', () => {
  it.each([
    ['it is empty', '', /empty/],
    ['it is something else', 'hello', /not a Casbin model/],
    [
      'a section is missing',
      literalModel.slice(0, literalModel.indexOf('[matchers]')),
      /missing required sections: matchers/,
    ],
    ['a section is misspelt', literalModel.replace('[matchers]', '[matcher]'), /line 10: expected one of the sections/],
    ['its matcher was cut short', literalModel.replace(' && r.act == p.act', ''), /does not use r\.act/],
    ['its matcher was cut in a name', literalModel.slice(0, -1), /p\.ac, which is not defined/],
    [
      'it takes patterns from the request',
      literalModel.replace('r.obj == p.obj', 'regexMatch(p.obj, r.obj)'),
      /"regexMatch\(p_obj, ?r_obj\)" does not take its pattern/,
    ],
    ['its matcher calls an unknown function', literalModel.replace('r.obj ==', 'likes(r.obj) =='), /calls "likes"/],
    ['its matcher is malformed', literalModel.replace('&& r.obj', '&& == r.obj'), /cannot be run/],
    [
      'its effect can lose denials',
      literalModelWithDeny.replace(/e = .*/, 'e = subjectPriority(p.eft) || deny'),
      /subjectPriority is not supported/,
    ],
    ['its effect is misspelt', literalModel.replace('allow)', 'alow)'), /effect/],
    ['its request has other fields', literalModel.replace('r = sub, obj, act', 'r = sub, act'), /found 2 fields/],
  ])('%s', async (_, model, why) => {
    await expect(read(lines('p, root, *, produce'), model)).rejects.toMatchObject({
      code: 'policy',
      message: expect.stringMatching(why),
    });
  });
});

describe('arbitrary text', () => {
  it('is a policy or gives a typed error', async () => {
    const piece = fc.constantFrom(
      'p',
      'g',
      ', ',
      'root',
      '*',
      'produce',
      'allow',
      'deny',
      '\n',
      '"',
      '(',
      '#',
      '\r',
      'role:x',
    );
    await fc.assert(
      fc.property(
        fc.oneof(
          fc.array(piece).map((pieces) => pieces.join('')),
          fc.string(),
        ),
        async (text) => {
          const outcome = await read(text).catch((error: unknown) => error);
          expect(outcome instanceof Policy || (outcome instanceof AuthError && outcome.code === 'policy')).toBe(true);
        },
      ),
      { numRuns: 300 },
    );
  });
});
