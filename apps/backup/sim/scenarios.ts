import { deepStrictEqual, ok, rejects, strictEqual } from 'node:assert';
import type { BucketFault } from '@commitlog/bucket/simulated';
import { hasErrorCode } from '@commitlog/runtime';
import type { BucketWorld, Command, CommandSettings } from './bucket-world.js';
import { backUp, entriesIn, entriesUpTo, restore, secretsIn } from './model.js';

type Scenario = (world: BucketWorld) => Promise<void>;

/** Requests overtake each other, and the run publishes its progress. */
const slow: CommandSettings = { latencyMs: 10, limits: { progressMs: 15 } };

/** Each throws if an invariant of docs/internals/bucket-backups.md is violated. */
export const scenarios: Readonly<Record<string, Scenario>> = {
  'runs keep deleted logs and erase replaced values, with short pages': fourRuns,

  'an outage is not damage': async (world) => {
    await completeRun(world);
    const { place } = world.command({ faultOf: ({ key }) => (key.includes('-large-') ? 'fail-before' : undefined) });
    await rejects(world.run(entriesIn(place, 'logs/large')), { code: 'unreadable-file' });
  },

  'the repair of a lost list deletes no records': lostList,

  'progress ends before an unfinished upload': async (world) => {
    await completeRun(world);
    let stuck: string | undefined;
    const faultOf: CommandSettings['faultOf'] = ({ method, key }) => {
      if (method === 'put' && key.includes('-large-')) stuck ??= key;
      return key === stuck ? 'hang' : undefined;
    };
    await rejects(completeRun(world, { faultOf, limits: { progressMs: 0 } }), { code: 'unwritable-file' });
    strictEqual(await restore(world.command().place), 1);
    await completeRun(world);
    await requireClean(world);
  },

  'with pages, runs keep deleted logs and erase replaced values': (world) => {
    // The compacted log gets pages too.
    world.limits = { objectBytes: 1, pageObjects: 2 };
    return fourRuns(world);
  },
  'with pages, the repair of a lost list deletes no records': withPages(lostList),
  'with pages, a lost page deletes no records': withPages(lostPage),

  'a run is killed at each request': afterFirstRun(killed),
  'a run is paused at each request while one other completes': afterFirstRun((world) => paused(world, 1, slow)),
  'a run is paused at each request while two others complete': afterFirstRun((world) => paused(world, 2, {})),
  'each answer is lost': afterFirstRun((world) => retried(world, 'fail-after')),
  'each transfer is damaged': afterFirstRun(damaged),
  'each request hangs': afterFirstRun((world) => retried(world, 'hang')),
  'each request also takes effect after the next run': afterFirstRun((world) => retried(world, 'late')),
  'a first run is killed at each request': killed,
  'a first run is paused at each request': (world) => paused(world, 1, slow),
  'a restore is paused at each request while a run completes': afterFirstRun(pausedRestore),

  'without conditions, a run is killed at each request': withoutConditions(killed),
  'without conditions, a run is paused at each request': withoutConditions((world) => paused(world, 1, slow)),
  'without conditions, each request also takes effect later': withoutConditions((world) => retried(world, 'late')),
  'without conditions, two runs publish in every order': withoutConditions(interleaved),

  'with pages, a run is killed at each request': withPages(afterFirstRun(killed)),
  'with pages, a run is paused at each request': withPages(afterFirstRun((world) => paused(world, 1, slow))),
  'with pages, each transfer is damaged': withPages(afterFirstRun(damaged)),
  'with pages, a restore is paused at each request': withPages(afterFirstRun(pausedRestore)),
};

function withPages(scenario: Scenario): Scenario {
  return (world) => {
    world.limits = { objectBytes: 400, pageObjects: 2 };
    return scenario(world);
  };
}

function withoutConditions(scenario: Scenario): Scenario {
  return (world) => {
    world.hasConditionalWrites = false;
    return afterFirstRun(scenario)(world);
  };
}

function afterFirstRun(scenario: Scenario): Scenario {
  return async (world) => {
    await completeRun(world);
    await scenario(world);
  };
}

async function fourRuns(world: BucketWorld): Promise<void> {
  for (let run = 0; run < 4; run += 1) {
    await completeRun(world, {
      ...slow,
      pageSize: 3,
      faultOf: (_, number) => (number % 2 ? 'short-page' : undefined),
    });
    await requireClean(world);
  }
  deepStrictEqual(await entriesIn(world.command().place, 'logs/gone'), entriesUpTo(1));
}

async function lostList(world: BucketWorld): Promise<void> {
  await completeRun(world);
  const [unreadable] = world.keysWith('-gone-');
  world.objects.get(unreadable!)![0]! ^= 1;
  for (const key of world.keysWith('lists/')) world.objects.delete(key);
  await rejects(completeRun(world), { code: 'wrong-file' });
  await backUp(world, world.command().place, { repairs: true });
  await completeRun(world);
  await requireClean(world);
  ok(world.objects.has(unreadable!), 'an object that the lost list named was deleted');
}

async function lostPage(world: BucketWorld): Promise<void> {
  await completeRun(world);
  const [records, pages] = [world.keysWith('-large-').filter((key) => !key.includes('.page')), world.keysWith('.page')];
  ok(pages.length > 0, 'the backup has no pages');
  const intact = new Map(world.objects);
  for (const key of pages) world.objects.delete(key);
  await rejects(completeRun(world), { code: 'damaged' });
  ok(world.objects.has(records[0]!), 'an object that a lost page named was deleted');
  for (const key of pages) world.objects.set(key, intact.get(key)!);
  await completeRun(world);
  await requireClean(world);
}

function killed(world: BucketWorld): Promise<void> {
  return atEachRequest(world, async (at) => {
    const command = world.command({
      ...slow,
      faultOf: (_, number) => {
        if (number < at) return undefined;
        command.place.close();
        return 'hang';
      },
    });
    await world.run(backUp(world, command.place)).catch((error: Error) => strictEqual(error.name, 'AbortError', error));
    await world.drain();
    ok((await restore(world.command().place)) >= world.version - 1, 'the last complete run is lost');
    // Even without new records, the next run must finish the erasure.
    await backUp(world, world.command().place);
    await requireClean(world);
    return command;
  });
}

function paused(world: BucketWorld, others: number, settings: CommandSettings): Promise<void> {
  return atEachRequest(world, async (at) => {
    const command = world.command({ ...settings, before: pauseAt(at, others, world) });
    const published = await world.run(backUp(world, command.place)).catch(allow('locked'));
    command.place.close();
    await world.drain();
    // The version after that of the other runs is there only if this run has published it.
    const restored = await restore(world.command().place);
    ok(restored >= Math.max(published ?? 0, world.version - 1), 'a complete run is lost');
    await completeRun(world);
    await requireClean(world);
    return command;
  });
}

/**
 * Two runs have uploaded their objects. The first makes some requests of its publication, the
 * second makes some of its own, the first ends, and the second ends.
 */
async function interleaved(world: BucketWorld): Promise<void> {
  const { objects, version } = world;
  // From the claim up to the check that the list is the newest.
  const counts = [0, 1, 2, 3, 4, 5];
  for (const [firstCount, secondCount] of counts.flatMap((one) => counts.map((other) => [one, other] as const))) {
    world.objects = new Map(objects);
    world.version = version;
    const runs = [await heldRun(world), await heldRun(world)] as const;
    await runs[0].advance(firstCount);
    await runs[1].advance(secondCount);
    for (const run of runs) await run.advance(Infinity);
    const published = (await Promise.all(runs.map(({ result }) => result))).filter((each) => each !== undefined);
    const order = `after ${firstCount} and ${secondCount} requests`;
    ok(published.length <= 1, `both runs have succeeded ${order}`);
    const restored = await restore(world.command().place);
    strictEqual(restored, published[0] ?? restored, `a complete run is lost ${order}`);
    await completeRun(world);
    await requireClean(world);
  }
}

interface HeldRun {
  /** The version, if the run has published it. */
  readonly result: Promise<number | undefined>;
  /** Lets it make this number of requests. */
  advance(count: number): Promise<void>;
}

/** Starts a run of the next version, and holds it before its publication. */
async function heldRun(world: BucketWorld): Promise<HeldRun> {
  let allowed = 0;
  let release = (): void => {};
  let hasUploaded = false;
  const before: CommandSettings['before'] = (_, { method, key }) => {
    hasUploaded ||= method === 'put' && key.startsWith('data/');
    if (!hasUploaded || !key.startsWith('lists/') || allowed-- > 0) return undefined;
    return new Promise((resolve) => {
      release = resolve;
    });
  };
  world.version += 1;
  const result = backUp(world, world.command({ before }).place).catch(allow('locked'));
  // The caller awaits it later.
  result.catch(() => {});
  await world.drain();
  const advance = async (count: number): Promise<void> => {
    if (count === 0) return;
    allowed = count - 1;
    release();
    await world.drain();
  };
  return { result, advance };
}

function pausedRestore(world: BucketWorld): Promise<void> {
  return atEachRequest(world, async (at) => {
    const command = world.command({ before: pauseAt(at, 1, world) });
    strictEqual((await command.place.contents())!.damage, undefined);
    await restore(command.place).catch(allow('locked'));
    await world.drain();
    return command;
  });
}

/** Holds back all requests from one on, until other runs have completed and records were added. */
function pauseAt(at: number, runs: number, world: BucketWorld): NonNullable<CommandSettings['before']> {
  let pause: Promise<void> | undefined;
  const runOthers = async (): Promise<void> => {
    for (let run = 0; run < runs; run += 1) {
      world.version += 1;
      await backUp(world, world.command().place);
    }
    world.version += 1;
  };
  return (number) => {
    if (number === at) pause = runOthers();
    return pause;
  };
}

function retried(world: BucketWorld, fault: BucketFault): Promise<void> {
  return atEachRequest(world, async (at) => {
    const command = await completeRun(world, {
      lateMsMax: 3_600_000,
      faultOf: (_, number) => (number === at ? fault : undefined),
    });
    if (fault === 'late') {
      await completeRun(world);
      await world.drain();
      strictEqual(await restore(world.command().place), world.version);
      // Even a run without new records removes a late upload.
      await backUp(world, world.command().place);
    }
    await requireClean(world);
    return command;
  });
}

function damaged(world: BucketWorld): Promise<void> {
  return atEachRequest(world, async (at) => {
    const command = world.command({ faultOf: (_, number) => (number === at ? 'damage' : undefined) });
    const published = await world
      .run(backUp(world, command.place))
      .catch(allow('unwritable-file', 'wrong-file', 'damaged'));
    command.place.close();
    ok((await restore(world.command().place)) >= (published ?? 1), 'the last complete run is lost');
    await backUp(world, world.command().place, { repairs: true });
    await requireClean(world);
    return command;
  });
}

/** Repeats a step from the same state and the next version, until its command ends before `at`. */
async function atEachRequest(world: BucketWorld, step: (at: number) => Promise<Command>): Promise<void> {
  const { objects, version } = world;
  for (let at = 0; ; at += 1) {
    world.objects = new Map(objects);
    world.version = version + 1;
    const { requests } = await step(at).catch((cause: Error) => {
      throw new Error(`at request ${at}: ${cause.message}`, { cause });
    });
    if (requests.length < at) return ok(at > 8, 'the command made too few requests');
  }
}

/** Backs up the next version. */
export async function completeRun(world: BucketWorld, settings?: CommandSettings): Promise<Command> {
  const command = world.command(settings);
  world.version += 1;
  await world.run(backUp(world, command.place));
  return command;
}

/** The backup has the current version, and nothing that it has replaced. */
async function requireClean(world: BucketWorld): Promise<void> {
  strictEqual(await restore(world.command().place), world.version);
  deepStrictEqual(secretsIn(world), [world.version]);
  const lists = world.keysWith('lists/');
  strictEqual(lists.length, 2);
  strictEqual(world.keysWith('probe').length, world.hasConditionalWrites ? 1 : 0);
  const list = world.objects.get(lists[0]!)!.toString();
  const pages = world.keysWith('.page').filter((key) => list.includes(key));
  strictEqual(world.keysWith('.page').length, 2 * pages.length, 'a page is left over, or lacks its spare copy');
  const text = [list, ...pages.map((key) => `${key}.copy ${world.objects.get(key)}`)].join();
  deepStrictEqual(
    world.keysWith('data/').filter((key) => !text.includes(key)),
    [],
  );
}

function allow(...codes: [string, ...string[]]): (error: unknown) => undefined {
  return (error) => {
    if (!hasErrorCode(error, ...codes)) throw error;
  };
}
