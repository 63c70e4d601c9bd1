/** The checked-in list of the public surface, which makes each addition visible in a review. */
import { join } from 'node:path';
import { root } from '../workspace.mjs';

export const listPath: string = join(root, 'scripts/public-surface.txt');

/** The members of each declaration, by section and name. */
export type Listing = ReadonlyMap<string, ReadonlyMap<string, { readonly members: readonly string[] }>>;

const header = `The public declarations of each entry point, with their members. \`pnpm surface:accept\` writes this
file. See "The public surface" in CONTRIBUTING.md.`;

/** All names are sorted, so that moving code changes nothing. */
export function formatList(listing: Listing): string {
  const sections = [...listing.keys()].sort().map((title) => {
    const section = listing.get(title)!;
    const lines = [...section.keys()].sort().flatMap((name) => linesOf(name, section.get(name)!.members));
    return [`# ${title}`, ...lines].join('\n');
  });
  return `${[header, ...sections].join('\n\n')}\n`;
}

/** One line for the declaration, and an indented one for each member that has members itself. */
function linesOf(name: string, members: readonly string[]): string[] {
  const byOwner = new Map<string, string[]>([[name, []]]);
  for (const member of members.toSorted()) {
    const dot = member.lastIndexOf('.');
    const owner = dot < 0 ? name : `  ${member.slice(0, dot)}`;
    byOwner.set(owner, [...(byOwner.get(owner) ?? []), member.slice(dot + 1)]);
  }
  return [...byOwner].map(([owner, names]) => (names.length === 0 ? owner : `${owner}: ${names.join(' ')}`));
}

export function parseList(text: string): Listing {
  const listing = new Map<string, Map<string, { members: string[] }>>();
  for (const section of text.split(/^# /m).slice(1)) {
    const [title, ...lines] = section.trim().split(/\r?\n/);
    const declarations = new Map<string, { members: string[] }>();
    let members: string[] = [];
    for (const line of lines) {
      const [owner, names] = line.trim().split(': ');
      const found = names?.split(' ') ?? [];
      if (line.startsWith(' ')) members.push(...found.map((name) => `${owner}.${name}`));
      else {
        members = found;
        declarations.set(owner!, { members });
      }
    }
    listing.set(title!, declarations);
  }
  return listing;
}

/** A section, one of its declarations, or a member of that. */
export interface Item {
  readonly section: string;
  readonly name?: string;
  readonly member?: string;
}

/** What only `after` has. A new declaration stands for its members. */
export function additions(before: Listing, after: Listing): Item[] {
  return [...after].flatMap(([section, declarations]) => [
    ...(before.has(section) ? [] : [{ section }]),
    ...[...declarations].flatMap(([name, { members }]): Item[] => {
      const known = before.get(section)?.get(name)?.members;
      if (known === undefined) return [{ section, name }];
      return members.filter((member) => !known.includes(member)).map((member) => ({ section, name, member }));
    }),
  ]);
}

export function describeItem({ section, name, member }: Item): string {
  if (name === undefined) return section;
  return member === undefined ? `${name} (${section})` : `${name}.${member} (${section})`;
}

export function differences(listed: Listing, current: Listing): string[] {
  return [
    ...additions(listed, current).map((item) => `${describeItem(item)}: is public, but not listed`),
    ...additions(current, listed).map((item) => `${describeItem(item)}: is listed, but not public`),
  ];
}
