/** A sealed segment, whose index can be loaded again from its file. */
interface Indexed {
  readonly indexBytes: number;
  forgetIndex(): void;
}

/** Limits the memory of the indexes of a log's sealed segments. The last used ones stay. */
export class IndexCache {
  readonly #bytesMax: number;
  /** With the sizes of their indexes, in the order of their last use. */
  readonly #segments: Map<Indexed, number> = new Map();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** A segment was sealed, or its index was used. */
  use(segment: Indexed): void {
    this.remove(segment);
    this.#segments.set(segment, segment.indexBytes);
    this.#bytes += segment.indexBytes;
    if (this.#bytes <= this.#bytesMax) return;
    for (const oldest of this.#segments.keys()) {
      if (this.#bytes <= this.#bytesMax || oldest === segment) return;
      this.remove(oldest);
      oldest.forgetIndex();
    }
  }

  remove(segment: Indexed): void {
    this.#bytes -= this.#segments.get(segment) ?? 0;
    this.#segments.delete(segment);
  }
}
