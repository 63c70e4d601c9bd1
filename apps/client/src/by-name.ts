/** A map by the names of logs. It may forget a value once nothing else refers to that. */
export interface ByName<Value> {
  get(name: string): Value | undefined;
  set(name: string, value: Value): void;
  values(): Iterable<Value>;
}
