/** Where a backup is stored. `delayed` is the bucket behind a proxy. */
export const allPlaces = ['directory', 'bucket', 'delayed'] as const;
export type Place = (typeof allPlaces)[number];
