/**
 * The number of characters to insert, remove, replace or swap with their neighbour, to turn one
 * text into the other (optimal string alignment).
 */
export function editDistance(one: string, other: string): number {
  let beforeLast: number[] = [];
  let last = Array.from({ length: other.length + 1 }, (_, at) => at);
  for (let row = 1; row <= one.length; row += 1) {
    const current = [row];
    for (let column = 1; column <= other.length; column += 1) {
      const isSame = one[row - 1] === other[column - 1];
      const isSwapped =
        row > 1 && column > 1 && one[row - 1] === other[column - 2] && one[row - 2] === other[column - 1];
      current[column] = Math.min(
        last[column]! + 1,
        current[column - 1]! + 1,
        last[column - 1]! + (isSame ? 0 : 1),
        isSwapped ? beforeLast[column - 2]! + 1 : Number.POSITIVE_INFINITY,
      );
    }
    [beforeLast, last] = [last, current];
  }
  return last[other.length]!;
}

/**
 * What to tell a user who has written an unknown name: the valid name that it resembles, if any,
 * and all valid names.
 */
export function nameAdvice(written: string, names: readonly string[]): string {
  const meant = nearestName(written, names);
  const expected = names.length === 0 ? 'none' : `one of ${names.join(', ')}`;
  return meant === undefined ? `expected ${expected}` : `did you mean "${meant}"? Expected ${expected}`;
}

/** Finds a name with a typo or another case, or one that is a part of the other, as in `msgKey`. */
function nearestName(written: string, names: readonly string[]): string | undefined {
  const plain = plainOf(written.slice(0, 64));
  const byDistance = names
    .map((name) => ({ name, other: plainOf(name), distance: editDistance(plain, plainOf(name)) }))
    .sort((one, other) => one.distance - other.distance);
  const isPart = (part: string, whole: string): boolean => part.length > 2 && whole.includes(part);
  return byDistance.find(
    ({ other, distance }) => distance <= other.length / 4 || isPart(other, plain) || isPart(plain, other),
  )?.name;
}

function plainOf(name: string): string {
  return name.toLowerCase().replaceAll(/[-_\s]/g, '');
}
