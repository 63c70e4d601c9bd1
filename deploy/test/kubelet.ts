import { chownSync, mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Network, Place } from '../../harness/cluster/network.js';
import { Container, type Volume } from './container.js';
import type { Image } from './image.js';
import { expectKafka, type KafkaCheck, publishPort } from './kafka-client.js';
import type { Kubernetes } from './kubernetes.js';

interface Files {
  readonly name?: string;
  readonly secretName?: string;
  readonly optional?: boolean;
  readonly items?: readonly { readonly key: string; readonly path: string }[];
}

interface PodVolume {
  readonly name: string;
  readonly secret?: Files;
  readonly configMap?: Files;
  readonly emptyDir?: object;
  readonly persistentVolumeClaim?: { readonly claimName: string };
  readonly projected?: object;
}

interface Variable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: { readonly fieldRef: { readonly fieldPath: string } };
}

interface Pod {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly labels: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly spec: {
    readonly subdomain?: string;
    readonly serviceAccountName: string;
    readonly volumes: readonly PodVolume[];
    readonly containers: readonly {
      readonly name: string;
      readonly command?: readonly string[];
      readonly args?: readonly string[];
      readonly workingDir?: string;
      readonly env?: readonly Variable[];
      readonly envFrom?: readonly { readonly secretRef: { readonly name: string } }[];
      readonly volumeMounts: readonly { name: string; mountPath: string; readOnly?: boolean }[];
      readonly ports?: readonly { readonly name: string; readonly containerPort: number }[];
      readonly readinessProbe?: { readonly httpGet: { readonly path: string } };
    }[];
  };
}

interface Service {
  readonly spec: {
    readonly selector?: Readonly<Record<string, string>>;
    readonly ports: readonly { readonly nodePort?: number; readonly targetPort: string }[];
  };
}

interface Running {
  readonly pod: Pod;
  readonly place: Place;
  readonly container: Container;
  /** What was last reported. */
  state: string;
}

const pods = '/api/v1/namespaces/default/pods';
const adminPort = 7655;
const service = 'log-commitlog.default.svc';
/** Leads to the node ports. */
const outsideName = 'log.example.com';

/**
 * Runs the pods of the default namespace with the files of our image, and reports their state. It
 * knows the volumes, probes and variables that the chart uses.
 */
export class Kubelet {
  /** Chooses the new pods whose nodes do not start. */
  isBroken: (pod: Pod['metadata']) => boolean = () => false;
  readonly #kubernetes: Kubernetes;
  readonly #network: Network;
  readonly #image: Image;
  readonly #dir: string;
  readonly #hosts: string;
  readonly #running = new Map<string, Running>();
  readonly #names = new Map<string, string>();

  /** @param host address at which pods reach the API server */
  constructor(dir: string, host: string, image: Image, network: Network, kubernetes: Kubernetes) {
    this.#dir = dir;
    this.#image = image;
    this.#network = network;
    this.#kubernetes = kubernetes;
    this.#hosts = join(dir, 'hosts');
    this.#names.set('kubernetes.default.svc', host);
    this.#names.set(outsideName, host);
  }

  async run(): Promise<never> {
    for (;;) {
      const { items } = await this.#kubernetes.ask<{ items: Pod[] }>('GET', pods);
      for (const [uid, { container }] of this.#running) {
        if (items.some(({ metadata }) => metadata.uid === uid)) continue;
        this.#running.delete(uid);
        await container.stop();
      }
      for (const pod of items) {
        const running = this.#running.get(pod.metadata.uid) ?? (await this.#start(pod));
        if (running !== undefined) await this.#report(running);
      }
      await sleep(200);
    }
  }

  /** The last output of all pods, for error messages. */
  get output(): string {
    return [...this.#running.values()]
      .filter(({ state }) => !state.startsWith('Succeeded'))
      .map(({ pod, container }) => `${pod.metadata.name}:\n${container.output.slice(-3000)}`)
      .join('\n');
  }

  /** Runs `commitlog` as the client `root`, like a pod of an application. @returns its output */
  async commitlog(args: readonly string[], input?: string): Promise<string> {
    const source = await this.#clientFiles();
    const tls = ['--tls-ca', '/client/ca.crt', '--tls-cert', '/client/tls.crt', '--tls-key', '/client/tls.key'];
    const container = await Container.start(this.#image, await this.#network.placeOf('client'), {
      command: [...args, '--servers', `${service}:7654`, '--deadline', '1min', ...tls],
      input,
      volumes: [
        { source, target: '/client', isReadOnly: true },
        { source: this.#hosts, target: '/etc/hosts', isReadOnly: true },
      ],
    });
    if ((await container.ended()) !== 0) throw new Error(`commitlog ${args.join(' ')}: ${container.output}`);
    return container.output;
  }

  /** The output of the pods of a job. */
  outputOf(job: string): string {
    return [...this.#running.values()]
      .filter(({ pod }) => pod.metadata.labels['job-name'] === job)
      .map(({ container }) => container.output)
      .join('');
  }

  /** Uses Kafka's protocol as the client `root`. */
  async expectKafka(check: Omit<KafkaCheck, 'tls' | 'hosts'>): Promise<void> {
    const dir = await this.#clientFiles();
    const tls = { ca: join(dir, 'ca.crt'), cert: join(dir, 'tls.crt'), key: join(dir, 'tls.key') };
    await expectKafka({ ...check, tls, hosts: this.#hosts });
  }

  /** Leads the node ports of all services to the pods that they select now, as kube-proxy does. */
  async openNodePorts(): Promise<void> {
    const { items } = await this.#kubernetes.ask<{ items: Service[] }>('GET', '/api/v1/namespaces/default/services');
    for (const { selector = {}, ports } of items.map(({ spec }) => spec)) {
      const isSelected = ({ pod }: Running): boolean =>
        Object.entries(selector).every(([label, value]) => pod.metadata.labels[label] === value);
      for (const { nodePort, targetPort } of ports) {
        if (nodePort === undefined) continue;
        const { pod, place } = [...this.#running.values()].find(isSelected)!;
        const port = pod.spec.containers[0]!.ports!.find(({ name }) => name === targetPort)!.containerPort;
        await publishPort({ host: this.#names.get(outsideName)!, port: nodePort }, { host: place.host, port });
      }
    }
  }

  async #clientFiles(): Promise<string> {
    return (await this.#sourceOf({ name: 'client', secret: { secretName: 'log-commitlog-client' } }, ''))!;
  }

  /** @returns `undefined` while a volume or a Secret is missing */
  async #start(pod: Pod): Promise<Running | undefined> {
    const { metadata, spec } = pod;
    const volumes = new Map<string, string>();
    for (const volume of spec.volumes) {
      const source = await this.#sourceOf(volume, spec.serviceAccountName);
      if (source === undefined) return undefined;
      volumes.set(volume.name, source);
    }
    // A backup stays in the network of this process, where the S3 server listens on loopback.
    const isBackup = metadata.labels['app.kubernetes.io/component'] === 'backup';
    const place = isBackup
      ? { host: this.#names.get(outsideName)!, command: [] }
      : await this.#network.placeOf(metadata.name);
    if (spec.subdomain !== undefined) {
      this.#names.set(`${metadata.name}.${spec.subdomain}.default.svc`, place.host);
      if (metadata.name.endsWith('-0')) this.#names.set(service, place.host);
    }
    writeFileSync(this.#hosts, [...this.#names].map(([name, host]) => `${host} ${name}\n`).join(''));

    const { command, args = [], env = [], envFrom = [], volumeMounts, workingDir } = spec.containers[0]!;
    const environment = environmentOf(env, pod);
    for (const { secretRef } of envFrom) {
      const keys = await this.#filesOf({ name: 'keys', secret: { secretName: secretRef.name } }, '');
      if (keys === undefined) return undefined;
      for (const [name, value] of Object.entries(keys)) environment[name] ??= String(value);
    }
    const mounts: Volume[] = volumeMounts.map(({ name, mountPath, readOnly = false }) => {
      return { source: volumes.get(name)!, target: mountPath, isReadOnly: readOnly };
    });
    const { config } = this.#image;
    const image = { ...this.#image, config: { ...config, WorkingDir: workingDir ?? config.WorkingDir } };
    const container = await Container.start(image, place, {
      entrypoint: command,
      command: this.isBroken(metadata) ? ['--version'] : args,
      environment,
      volumes: [...mounts, { source: this.#hosts, target: '/etc/hosts', isReadOnly: true }],
    });
    const running = { pod, place, container, state: '' };
    this.#running.set(metadata.uid, running);
    return running;
  }

  /** The directory with the content of a volume. Secrets belong to the group of the pod. */
  async #sourceOf(volume: PodVolume, account: string): Promise<string | undefined> {
    const [uid, gid] = this.#image.config.User.split(':').map(Number);
    if (volume.persistentVolumeClaim !== undefined) {
      const path = join(this.#dir, volume.persistentVolumeClaim.claimName);
      mkdirSync(path, { recursive: true });
      chownSync(path, uid!, gid!);
      return path;
    }
    const files = await this.#filesOf(volume, account);
    if (files === undefined) return undefined;
    const path = mkdtempSync(join(this.#dir, 'volume-'));
    chownSync(path, uid!, gid!);
    for (const [name, content] of Object.entries(files)) {
      writeFileSync(join(path, name), content, { mode: 0o440 });
      chownSync(join(path, name), 0, gid!);
    }
    return path;
  }

  async #filesOf(volume: PodVolume, account: string): Promise<Record<string, string | Buffer> | undefined> {
    const namespace = '/api/v1/namespaces/default';
    if (volume.emptyDir !== undefined) return {};
    if (volume.projected !== undefined) {
      const path = `${namespace}/serviceaccounts/${account}/token`;
      const { status } = await this.#kubernetes.ask<{ status: { token: string } }>('POST', path, {});
      const authority = await this.#kubernetes.find<{ data: { 'ca.crt': string } }>(
        `${namespace}/configmaps/kube-root-ca.crt`,
      );
      return authority && { token: status.token, 'ca.crt': authority.data['ca.crt'], namespace: 'default' };
    }
    const { secretName, name, items, optional } = (volume.secret ?? volume.configMap)!;
    const path = secretName === undefined ? `configmaps/${name}` : `secrets/${secretName}`;
    const found = await this.#kubernetes.find<{ data: Record<string, string> }>(`${namespace}/${path}`);
    if (found === undefined) return optional ? {} : undefined;
    const encoding = secretName === undefined ? 'utf8' : 'base64';
    // Kubernetes waits until a Secret has all keys that are named.
    if (items?.some(({ key }) => !(key in found.data))) return undefined;
    const all = Object.entries(found.data).map(([key, text]) => [key, Buffer.from(text, encoding)] as const);
    return Object.fromEntries(all.filter(([key]) => items === undefined || items.some((item) => item.key === key)));
  }

  async #report(running: Running): Promise<void> {
    const { pod, place, container } = running;
    const probe = pod.spec.containers[0]!.readinessProbe?.httpGet.path;
    const { isRunning } = container;
    let phase = 'Running';
    // Only a broken pod outlives its container. Others end, so that their controller restarts them.
    if (!isRunning && !this.isBroken(pod.metadata)) phase = (await container.ended()) === 0 ? 'Succeeded' : 'Failed';
    const isReady = isRunning && (probe === undefined || (await isOk(place.host, probe)));
    const state = `${phase} ${isReady} ${isRunning}`;
    if (state === running.state) return;
    running.state = state;
    const conditions = ['Ready', 'ContainersReady'].map((type) => ({ type, status: isReady ? 'True' : 'False' }));
    const containerStatuses = [
      { name: pod.spec.containers[0]!.name, state: isRunning ? { running: {} } : { waiting: {} } },
    ];
    const status = { phase, podIP: place.host, podIPs: [{ ip: place.host }], conditions, containerStatuses };
    // The pod may have been deleted meanwhile.
    await this.#kubernetes.ask('PATCH', `${pods}/${pod.metadata.name}/status`, { status }).catch(() => undefined);
  }
}

async function isOk(host: string, path: string): Promise<boolean> {
  const signal = AbortSignal.timeout(2000);
  return await fetch(`http://${host}:${adminPort}${path}`, { signal }).then(
    ({ ok }) => ok,
    () => false,
  );
}

/** Variables may contain earlier ones, as `$(NAME)`. */
function environmentOf(variables: readonly Variable[], { metadata }: Pod): Record<string, string> {
  const environment: Record<string, string> = {
    KUBERNETES_SERVICE_HOST: 'kubernetes.default.svc',
    KUBERNETES_SERVICE_PORT: '6443',
  };
  for (const { name, value = '', valueFrom } of variables) {
    const label = /^metadata\.labels\['(.*)'\]$/.exec(valueFrom?.fieldRef.fieldPath ?? '')?.[1];
    const field = label === undefined ? metadata.name : metadata.labels[label]!;
    environment[name] = valueFrom
      ? field
      : value.replace(/\$\((\w+)\)/g, (text, known: string) => environment[known] ?? text);
  }
  return environment;
}
