/** A duration, such as `30d` or `12h`. */
export type Duration = `${number}${'ms' | 's' | 'min' | 'h' | 'd'}`;
