/** What one round has measured, by the names that are printed. */
export type Figures = Readonly<Record<string, number>>;

/** The median of each figure, rounded. */
export function mediansOf(rounds: readonly Figures[]): Figures {
  const medianOf = (name: string): number =>
    rounds.map((figures) => figures[name]!).toSorted((one, other) => one - other)[Math.floor(rounds.length / 2)]!;
  return Object.fromEntries(Object.keys(rounds[0]!).map((name) => [name, Math.round(medianOf(name))]));
}
