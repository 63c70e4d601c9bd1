/**
 * Installs and changes a release with the image in `$IMAGE`, and prints what was checked as JSON.
 * The caller has isolated this process.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { startS3Server } from '@commitlog/bucket/test-server';
import { Network } from '../../harness/cluster/network.js';
import type { Image } from './image.js';
import { repository } from './isolated.js';
import { Kubelet } from './kubelet.js';
import { Kubernetes } from './kubernetes.js';
import { checkManifests } from './manifests.js';
import { blockOf } from './operations.js';
import { toolPath } from './tools.js';

const run = promisify(execFile);

const dir = mkdtempSync(join(tmpdir(), 'commitlog-helm-'));
const network = await Network.create(join(dir, 'network'));
// The other end of this link is an address that all pods reach.
const host = (await network.placeOf('client')).host.replace(/\d+$/, '1');
mkdirSync(join(dir, 'kubernetes'));
const kubernetes = await Kubernetes.start(join(dir, 'kubernetes'), host);
const kubelet = new Kubelet(dir, host, JSON.parse(process.env.IMAGE!) as Image, network, kubernetes);
const failed = kubelet.run();
const path = [dirname(await toolPath('helm')), dirname(await toolPath('kubectl')), process.env.PATH].join(delimiter);
// No variable or file of the user leads these tools to another cluster.
const env = { PATH: path, HOME: dir, KUBECONFIG: kubernetes.kubeconfig };

async function shell(script: string, variables: Readonly<Record<string, string>> = {}): Promise<string> {
  const done = run('sh', ['-exc', script], { cwd: repository, env: { ...env, ...variables }, maxBuffer: 2 ** 26 });
  const { stdout } = await Promise.race([done, failed]).catch((error: Error) => {
    throw new Error(`${error.message}\n${kubelet.output}`);
  });
  return stdout;
}

const follow = (heading: string): Promise<string> => shell(blockOf(heading, 'sh', 'docs/kubernetes.md'));

let appended = '';

/** Requires a healthy cluster of this size, whose log has all records and accepts another. */
async function expectNodes(count: number): Promise<void> {
  const { voters, learners } = JSON.parse(await kubelet.commitlog(['cluster', 'status', '--wait', '2min', '--json']));
  assert.deepEqual({ voters, learners }, { voters: count, learners: 0 });
  const line = `with ${count} nodes\n`;
  await kubelet.commitlog(['produce', '--log', 'orders'], line);
  appended += line;
  assert.equal(await kubelet.commitlog(['consume', '--log', 'orders', '--linearizable']), appended);
}

const upgrade = (flags: string): Promise<string> =>
  shell(`helm upgrade log deploy/helm/commitlog --reuse-values ${flags}`);
const strategy = (): Promise<string> =>
  shell('kubectl get statefulset log-commitlog -o jsonpath={.spec.updateStrategy.type}');
/** These change when a pod is replaced. */
const podIds = (...indexes: readonly number[]): Promise<string> =>
  shell(`kubectl get pod ${indexes.map((index) => `log-commitlog-${index}`).join(' ')} -o jsonpath={..metadata.uid}`);

/** Takes pods down until they get the annotation `repair` with this value. */
async function breakPods(indexes: readonly number[], repair: string): Promise<void> {
  const names = indexes.map((index) => `log-commitlog-${index}`);
  kubelet.isBroken = ({ name, annotations }) => names.includes(name) && annotations?.repair !== repair;
  await shell(`kubectl delete pod ${names.join(' ')}`);
}

const steps: Readonly<Record<string, () => Promise<void>>> = {
  // Argo CD runs the job before any other resource exists.
  async firstSync() {
    await follow('## Argo CD and other tools');
  },
  async installUnderQuota() {
    await follow('## Install');
    await kubelet.commitlog(['log', 'create', 'orders', '--replicas', '3']);
    await expectNodes(3);
  },
  async kafka() {
    await follow('## Kafka clients');
    await expectNodes(3);
    await kubelet.openNodePorts();
    const inside = [0, 1, 2].map((index) => `log-commitlog-${index}.log-commitlog-nodes.default.svc:9092`);
    const outside = [0, 1, 2].map((index) => `log.example.com:3095${index}`);
    for (const topic of ['inside', 'outside']) await kubelet.commitlog(['log', 'create', topic, '--partitions', '3']);
    await kubelet.expectKafka({ topic: 'inside', bootstrap: 'log-commitlog.default.svc:9092', brokers: inside });
    await kubelet.expectKafka({ topic: 'outside', bootstrap: outside[0]!, brokers: outside });
    // Clients without a certificate need the keys for tokens.
    await kubelet.commitlog(['token', 'create', '--log', 'inside', '--allow', 'consume', '--ttl', '1min']);
  },
  async whileAPodIsDown() {
    await breakPods([0], 'one');
    const ready = await podIds(1, 2);
    await upgrade('--set dashboard.enabled=true --wait');
    assert.equal(await strategy(), 'RollingUpdate');

    await assert.rejects(upgrade('--set podAnnotations.repair=none,podWaitSeconds=5'), /log-commitlog-rollout/);
    assert.match(kubelet.outputOf('log-commitlog-rollout'), /Not ready after 5 s: log-commitlog-0\. To keep/);
    assert.deepEqual([await podIds(1, 2), await strategy()], [ready, 'OnDelete']);

    await upgrade('--set podAnnotations.repair=one,podWaitSeconds=120 --wait');
    assert.deepEqual(kubelet.outputOf('log-commitlog-rollout').match(/\d$/gm), ['0', '2', '1']);
    assert.equal(await strategy(), 'RollingUpdate');
    await expectNodes(3);
  },
  async withoutAQuorum() {
    await breakPods([0, 1], 'two');
    await shell('kubectl wait pod/log-commitlog-2 --for condition=ready=false --timeout 2m');
    await upgrade('--set podAnnotations.repair=two --wait');
    assert.equal(await shell('kubectl get pods -o jsonpath={..annotations.repair}'), 'two two two');
    await expectNodes(3);
    kubelet.isBroken = () => false;
  },
  async withoutLookup() {
    await follow('## Argo CD and other tools');
    await expectNodes(1);
  },
  // Ends with a rollback from three nodes to one.
  async rollback() {
    await follow('## Change the number of nodes');
    await expectNodes(1);
  },
  async growVolumes() {
    const pod = 'kubectl get pod log-commitlog-0 -o jsonpath={.metadata.uid}';
    const before = await shell(pod);
    await follow('## Grow the volumes');
    assert.equal(await shell(pod), before);
    assert.equal(await shell('kubectl get pvc -o jsonpath={..requests.storage}'), '20Gi 20Gi 20Gi');
  },
  async backup() {
    const server = await startS3Server();
    const commands = blockOf('## Scheduled backups', 'sh', 'docs/kubernetes.md');
    await shell(
      commands.replace(
        's3://acme/cluster',
        `${server.newUrl()},backup.endpoint=${server.endpoint},backup.suspend=true`,
      ),
      server.environment,
    );
    // Our kubelet passes the new access rules only to new pods.
    await shell(
      'kubectl rollout restart statefulset log-commitlog && kubectl rollout status statefulset log-commitlog',
    );
    await follow('### Run a backup now');
    assert.match(kubelet.outputOf('backup-now'), /orders/);
    await server.close();
  },
};

const manifests = await checkManifests(kubernetes, shell);
await shell('kubectl apply -f deploy/test/helm-cluster.yaml');
for (const [name, step] of Object.entries(steps)) {
  console.error(`${name}, after ${Math.round(process.uptime())} s`);
  await step();
}
console.log(JSON.stringify({ ...manifests, steps: Object.keys(steps) }));
// The kernel ends what is left with this process.
process.exit();
