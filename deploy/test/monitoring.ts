import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { freePorts } from '@commitlog/runtime/node';
import { parse } from 'yaml';
import { ProcessCluster } from '../../harness/cluster/process-cluster.js';
import { repository } from './isolated.js';
import { blockOf } from './operations.js';
import { Prometheus } from './prometheus.js';
import { toolPath } from './tools.js';

const run = promisify(execFile);
const alertTests = join(repository, 'deploy/test/alerts.test.yaml');
/** Helm reads only files inside the chart, so all other ways to deploy use these, too. */
const folder = join(repository, 'deploy/helm/commitlog/files');

/** Time that a busy machine may take until all panels have data. */
const dataMs = 60_000;

interface Dashboard {
  readonly panels: readonly { readonly title: string; readonly targets?: readonly { readonly expr: string }[] }[];
}

interface Alerts {
  readonly groups: readonly { readonly rules: readonly { readonly alert: string; readonly expr: string }[] }[];
}

interface AlertTests {
  readonly tests: readonly {
    readonly alert_rule_test: readonly { readonly alertname: string; readonly exp_alerts: readonly object[] }[];
  }[];
}

/**
 * Runs a cluster and a Prometheus server that scrapes it. Every metric of the alerts and the
 * dashboard must exist, every panel must show data, and no alert may fire.
 */
export async function checkMonitoring(): Promise<Readonly<Record<string, number>>> {
  const read = (name: string): Promise<string> => readFile(join(folder, name), 'utf8');
  const dashboard = JSON.parse(await read('dashboard.json')) as Dashboard;
  const alerts = (parse(await read('alerts.yaml')) as Alerts).groups.flatMap(({ rules }) => rules);
  await testAlerts(
    alerts.map(({ alert }) => alert),
    parse(await readFile(alertTests, 'utf8')) as AlertTests,
  );
  const queries = dashboard.panels.flatMap(({ title, targets = [] }) => targets.map(({ expr }) => ({ title, expr })));
  const expressions = [...alerts, ...queries].map(({ expr }) => expr);
  const used = new Set(expressions.flatMap((expr) => expr.match(/\b(commitlog|process|nodejs)_\w+/g) ?? []));

  const example = blockOf('## Metrics and alerts', 'yaml', 'docs/monitor.md');
  const cluster = await ProcessCluster.launch();
  let prometheus: Prometheus | undefined;
  try {
    const leader = await cluster.leader(3);
    const metrics = await (await fetch(`http://${leader.host}:${leader.adminPort}/metrics`)).text();
    const missing = [...used].filter((name) => !isServed(name, metrics));
    if (missing.length > 0) throw new Error(`/metrics of an agent lacks ${missing.join(', ')}`);

    const [port] = await freePorts(1);
    const configuration = cluster.nodes
      .reduce((text, { host, adminPort }, at) => text.replace(`10.0.0.${at + 1}:7655`, `${host}:${adminPort}`), example)
      .replace('alerts.yaml', join(folder, 'alerts.yaml'));
    const often = 'global: { scrape_interval: 1s, evaluation_interval: 1s }\n';
    prometheus = await Prometheus.start(cluster.dir, often + configuration, port!);
    await everyPanelHasData(queries, metrics, prometheus);
    const unhealthy = (await prometheus.rules()).filter(
      ({ health, state }) => health === 'err' || state !== 'inactive',
    );
    if (unhealthy.length > 0) throw new Error(`alerts of a healthy cluster: ${JSON.stringify(unhealthy)}`);
  } finally {
    await prometheus?.stop();
    await cluster.stop();
  }
  return { panels: new Set(queries.map(({ title }) => title)).size, alerts: alerts.length, metrics: used.size };
}

/** Runs the tests of the alerts, and checks that each alert has one in which it fires. */
async function testAlerts(names: readonly string[], { tests }: AlertTests): Promise<void> {
  await run(await toolPath('promtool'), ['test', 'rules', alertTests]);
  const cases = tests.flatMap((test) => test.alert_rule_test);
  const firing = new Set(cases.filter((each) => each.exp_alerts.length > 0).map(({ alertname }) => alertname));
  const untested = names.filter((name) => !firing.has(name));
  if (untested.length > 0) throw new Error(`alerts.test.yaml has no test in which these fire: ${untested.join(', ')}`);
}

/** Whether an agent has this metric. Some have no values before an event. */
function isServed(name: string, metrics: string): boolean {
  const family = name.replace(/_(bucket|sum|count)$/, '');
  return metrics.includes(`\n# TYPE ${name} `) || metrics.includes(`\n# TYPE ${family} histogram\n`);
}

/** Panels of events that did not occur may be empty. */
async function everyPanelHasData(
  queries: readonly { readonly title: string; readonly expr: string }[],
  metrics: string,
  prometheus: Prometheus,
): Promise<void> {
  const deadline = performance.now() + dataMs;
  let waiting = queries.filter(({ expr }) =>
    expr.match(/\bcommitlog_\w+/g)?.every((name) => new RegExp(`^${name}[ {]`, 'm').test(metrics)),
  );
  for (;;) {
    const counts = await Promise.all(
      waiting.map(({ expr }) =>
        prometheus.count(
          expr.replaceAll('$job', 'commitlog').replaceAll('$instance', '.+').replaceAll('$__rate_interval', '1m'),
        ),
      ),
    );
    waiting = waiting.filter((_, at) => counts[at] === 0);
    if (waiting.length === 0) return;
    if (performance.now() > deadline) {
      throw new Error(`panels without data: ${waiting.map(({ title, expr }) => `${title} (${expr})`).join(', ')}`);
    }
    await sleep(500);
  }
}
