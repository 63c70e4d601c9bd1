import { Counter, Gauge, type Registry } from 'prom-client';

/** The values of a metric with labels, at one scrape. */
export type Samples = readonly { readonly labels: Record<string, string>; readonly value: number }[];

/** Registers metrics whose values are kept elsewhere, and are read at each scrape. */
export class ScrapedMetrics {
  readonly #registers: Registry[];

  constructor(registry: Registry) {
    this.#registers = [registry];
  }

  /** A gauge that is absent while `read` returns `undefined`. */
  gauge(name: string, help: string, read: () => number | undefined): void {
    new Gauge({
      name,
      help,
      registers: this.#registers,
      collect() {
        const value = read();
        if (value === undefined) this.remove();
        else this.set(value);
      },
    });
  }

  /** The same for a total. */
  counter(name: string, help: string, read: () => number | undefined): void {
    new Counter({
      name,
      help,
      registers: this.#registers,
      collect() {
        const total = read();
        // Without labels, a counter that is reset has the value 0.
        this.reset();
        if (total === undefined) this.remove();
        else this.inc(total);
      },
    });
  }

  /** A gauge with labels. Each scrape replaces all its values. */
  gauges(name: string, help: string, labelNames: string[], read: () => Samples | Promise<Samples>): void {
    new Gauge<string>({
      name,
      help,
      labelNames,
      registers: this.#registers,
      async collect() {
        const samples = await read();
        this.reset();
        for (const { labels, value } of samples) this.set(labels, value);
      },
    });
  }

  /** The same for totals. */
  counters(name: string, help: string, labelNames: string[], read: () => Samples | Promise<Samples>): void {
    new Counter<string>({
      name,
      help,
      labelNames,
      registers: this.#registers,
      async collect() {
        const samples = await read();
        this.reset();
        for (const { labels, value } of samples) this.inc(labels, value);
      },
    });
  }
}
