import { referenceBytesMax } from '../archive/archive-changes.js';
import type { ArchivedObject, ArchiveLimits, ArchiveStatus } from '../archive/archive-types.js';
import type { Jobs } from '../housekeeping/housekeeper.js';
import type { JobHandle, Step } from '../housekeeping/job.js';
import { type Relief, uploadStepBytes } from '../space/admission.js';
import type { Reliever, ReplicaSpace } from '../space/replica-space.js';
import { withDefaults } from './object-limits.js';
import { ServedObjects } from './served-objects.js';
import { Sweeper } from './sweeper.js';
import { Uploader, type UploaderComponents } from './uploader.js';

export interface ArchiverSettings extends ArchiveLimits {
  /** Maximum size of an entry. */
  readonly batchBytesMax: number;
}

export interface ArchiverComponents extends UploaderComponents {
  readonly space: Pick<ReplicaSpace, 'brake' | 'disks'>;
  readonly jobs: Pick<Jobs, 'add'>;
  /** Retention goes first, so that no record is uploaded only to be removed. */
  readonly retention: JobHandle;
}

/** The jobs of an archived log. Each may hang without delaying the others. */
export class Archiver implements Reliever {
  readonly #objectBytes: number;
  readonly #with: ArchiverComponents;
  readonly #served: ServedObjects;
  readonly #uploader: Uploader;
  readonly #upload: JobHandle;
  readonly #jobs: readonly JobHandle[];
  /** Size of the records that were applied since the last look at the backlog. */
  #grownBytes = 0;

  constructor(settings: ArchiverSettings, components: ArchiverComponents) {
    const { state, group, node, space, jobs, retention: after } = components;
    const limits = withDefaults(settings);
    const entryObjects = Math.min(limits.entryObjects, Math.floor(settings.batchBytesMax / referenceBytesMax) - 1);
    this.#objectBytes = limits.objectBytes;
    this.#with = components;
    this.#served = new ServedObjects(state, node.objects);
    this.#uploader = new Uploader({ ...limits, entryObjects }, components, {
      needsSpace: () => space.brake.isSlowing || space.disks.isFull,
      // After an outage, one run may take hours.
      onStored: () => this.#upload.forgetFailure(),
    });
    const sweeper = new Sweeper(components);
    const sweep: Step = { run: ({ signal }) => sweeper.run(signal) };
    const listing: Step = { run: ({ signal }) => this.#list(signal) };
    this.#upload = jobs.add({ kind: 'upload', after, next: () => this.#nextUpload() });
    this.#jobs = [
      this.#upload,
      jobs.add({ kind: 'listing', after, next: () => listing }),
      jobs.add({ kind: 'sweep', after, next: () => (group.isLeader ? sweep : undefined) }),
    ];
  }

  /** See {@link ServedObjects}. */
  get objects(): readonly ArchivedObject[] {
    return this.#served.list;
  }

  get status(): ArchiveStatus {
    const { state, group } = this.#with;
    const problem = this.#jobs.find(({ failure }) => failure !== undefined)?.failure?.message;
    return {
      bytes: this.objects.reduce((sum, { bytes }) => sum + bytes, 0),
      endOffset: Math.max(state.start.nextOffset, state.firstOffset),
      backlogBytes: group.isLeader ? this.#uploader.backlogBytes : 0,
      ...(problem !== undefined && { problem }),
    };
  }

  get relief(): Relief | undefined {
    if (this.#upload.failure !== undefined) return undefined;
    const { horizonMs, isFreeingSpace } = this.#uploader;
    if (horizonMs === 0 && !isFreeingSpace) return undefined;
    return { job: 'upload', objectBytes: this.#objectBytes, horizonMs, isFreeingSpace };
  }

  /** A growing log does not wait for the next check, because it could fill a disk before. */
  onRecords(bytes: number): void {
    const { group, space } = this.#with;
    // Only regular checks retry, because each failed upload may leave an object behind.
    if (bytes === 0 || !group.isLeader || this.#upload.failure !== undefined) return;
    space.brake.onGrown(bytes);
    this.#grownBytes += bytes;
    if (this.#grownBytes >= uploadStepBytes(space.disks.free.leastBytes, this.#objectBytes)) this.#upload.wake();
  }

  /** Call this when the member loses its leadership. */
  abort(): void {
    for (const job of this.#jobs) {
      void job.interrupt();
      job.forgetFailure();
    }
    this.#with.space.brake.resume();
  }

  async #nextUpload(): Promise<Step | undefined> {
    if (!this.#with.group.isLeader) return undefined;
    this.#grownBytes = 0;
    // The status shows the backlog also while an upload hangs. The upload meets the same errors.
    await this.#uploader.measure().catch(() => {});
    return this.#with.group.isLeader ? { run: ({ signal }) => this.#uploader.run(signal) } : undefined;
  }

  #list(signal: AbortSignal): Promise<void> {
    const { node, state } = this.#with;
    node.objects.reviewDamageFrom(state.firstOffset);
    return this.#served.load(signal);
  }
}
