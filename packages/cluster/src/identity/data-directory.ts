import { peerProtocol } from '@commitlog/api/peer';
import { Reserve, SideFile } from '@commitlog/replicated-log';
import { type Files, type Lock, type Random, TaskLimit } from '@commitlog/runtime';
import * as z from 'zod';
import { AgentError } from '../errors.js';

const id = z.string().regex(/^[0-9a-f]{32}$/);

/** Returns a random id for a cluster or a disk. */
export function newId(random: Random): string {
  return Buffer.from(random.bytes(16)).toString('hex');
}

/** The Raft groups in which every node has a member. */
export type NodeGroup = 'default' | 'system';

/** The storage ids of a node's disk and members. */
export type StorageIds = Pick<Identity, 'storageId' | 'defaultStorageId' | 'systemStorageId'>;

/** The storage id of a node's member of a group. */
export function storageIdIn(group: NodeGroup, ids: StorageIds): string {
  return (group === 'default' ? ids.defaultStorageId : ids.systemStorageId) ?? ids.storageId;
}

/** To which node, cluster and disk a data directory belongs. */
export interface Identity {
  /** Random, created by the bootstrap. */
  readonly clusterId: string;
  readonly clusterName: string;
  readonly nodeId: string;
  /** The id of this disk: random, created with the directory, and never changed. */
  readonly storageId: string;
  /**
   * `founding`, `joining`: the log is being created and may be missing. `whole`: the log exists. If
   * it is missing, it was lost, together with the votes and acknowledgements of this disk.
   */
  readonly state: 'founding' | 'joining' | 'whole';
  /**
   * The highest protocol number that this node knows its cluster to use. It is also the version of
   * the file `IDENTITY`, so that a release which does not know the number refuses to start on this
   * directory.
   */
  readonly protocol: number;
  /**
   * The directory of the group `system` was created. If it is missing, it was lost, like the log.
   */
  readonly hasSystem?: boolean | undefined;
  /** The file `JOURNAL` is in use. If it is missing, the last appends may be lost with it. */
  readonly hasJournal?: boolean | undefined;
  /** Set if the member of `default` was replaced. Until then, it has the storage id of the disk. */
  readonly defaultStorageId?: string | undefined;
  /** The same for `system`. */
  readonly systemStorageId?: string | undefined;
  /** The member of this group is being set aside, and must not be opened again. */
  readonly replacing?: NodeGroup | undefined;
}

const identity: z.ZodType<Identity> = z.object({
  clusterId: id,
  clusterName: z.string().min(1),
  nodeId: z.string().min(1),
  storageId: id,
  state: z.enum(['founding', 'joining', 'whole']),
  // Missing in files stored by the first release.
  protocol: z.number().int().min(1).default(1),
  hasSystem: z.boolean().optional(),
  hasJournal: z.boolean().optional(),
  defaultStorageId: id.optional(),
  systemStorageId: id.optional(),
  replacing: z.enum(['default', 'system']).optional(),
});

/**
 * The directory for all data of a node: `IDENTITY`; `MEMBERSHIP`, the addresses of other nodes;
 * `RESERVE`, disk space that is freed for a start; `JOURNAL`; `logs/`; and `system/`. One agent can
 * use it at a time.
 */
export class DataDirectory {
  readonly path: string;
  readonly #file: SideFile;
  readonly #lock: Lock;
  #identity: Identity | undefined;
  readonly #changes = new TaskLimit(1);

  private constructor(path: string, file: SideFile, lock: Lock, found: Identity | undefined) {
    this.path = path;
    this.#file = file;
    this.#lock = lock;
    this.#identity = found;
  }

  /**
   * Locks the directory, and creates it if it is missing.
   *
   * @throws AgentError `identity-damaged`
   * @throws LockedError when another agent uses it
   */
  static async open(path: string, { files }: { readonly files: Files }): Promise<DataDirectory> {
    await files.makeDirectory(path);
    // The lock leaves a file. A full disk that copies on write, such as Btrfs, needs the reserved
    // space for it (nats-server 5382).
    const reserve = new Reserve(path, files);
    const lock = await reserve.spend(() => files.lock(path));
    try {
      // The previous lock is removed, which frees as much as this one took. If another process was
      // quicker to use the space, the next start may work without the reserve.
      await reserve.fill();
      const file = new SideFile(path, 'IDENTITY', files, peerProtocol.max);
      return new DataDirectory(path, file, lock, await load(file, await files.list(path)));
    } catch (error) {
      await lock.release();
      throw error;
    }
  }

  /** `undefined` in a new directory. */
  get identity(): Identity | undefined {
    return this.#identity;
  }

  /** Contains a directory for each replica of a log. */
  get logsPath(): string {
    return `${this.path}/logs`;
  }

  /** The directory of a log. */
  logPath(name: string): string {
    return `${this.logsPath}/${name}`;
  }

  /** The directory of this node's member of the group `system`. */
  get systemPath(): string {
    return `${this.path}/system`;
  }

  /** Resolves when the identity is durable. */
  async save(identity: Identity): Promise<void> {
    await store(this.#file, identity);
    this.#identity = identity;
  }

  /** Writes the identity to another directory. */
  async copyIdentity(path: string, files: Files): Promise<void> {
    await store(new SideFile(path, 'IDENTITY', files), this.#identity!);
  }

  /** Changes some values of the identity, after the changes before. Resolves when it is durable. */
  change(values: Partial<Identity>): Promise<void> {
    return this.#changes.run(() => this.save({ ...this.#identity!, ...values }));
  }

  close(): Promise<void> {
    return this.#lock.release();
  }
}

/**
 * Reads the identity without locking the directory.
 *
 * @throws AgentError `identity-damaged`
 */
export async function readIdentity(path: string, { files }: { readonly files: Files }): Promise<Identity | undefined> {
  return load(new SideFile(path, 'IDENTITY', files, peerProtocol.max), await files.list(path));
}

function store(file: SideFile, identity: Identity): Promise<void> {
  return file.save(Buffer.from(`${JSON.stringify(identity)}\n`), identity.protocol);
}

/** @throws AgentError `identity-damaged`: a new identity would not match the log */
async function load(file: SideFile, names: readonly string[]): Promise<Identity | undefined> {
  const content = await file.load();
  if (content === undefined) {
    if (!['IDENTITY', 'logs', 'system'].some((name) => names.includes(name))) return undefined;
    const what = names.includes('IDENTITY') ? 'cannot be read' : 'is missing next to a log';
    throw damaged(file, what);
  }
  try {
    return identity.parse(JSON.parse(content.toString()));
  } catch (cause) {
    throw damaged(file, 'is not an identity', cause);
  }
}

function damaged({ path }: SideFile, what: string, cause?: unknown): AgentError {
  const todo =
    'restore it from a copy; or, if the other nodes have the log, move the whole directory away and join again';
  return new AgentError('identity-damaged', `${path} ${what}: ${todo}`, { cause });
}
