/**
 * The messages that a server streams. They can be iterated once. Leaving the loop early cancels the
 * call.
 */
export interface Responses<T> extends AsyncIterable<T> {
  /** Cancels the call. The loop throws an `ApiError` `CANCELLED`. */
  cancel(): void;
}

/** A bidirectional stream. */
export interface Duplex<Req, Res> extends Responses<Res> {
  /** See `Outgoing.write`. */
  write(request: Req): Promise<void>;
  /** Ends the requests. Responses continue. */
  end(): void;
  /** Bytes that were written but not sent yet. */
  readonly unsentBytes: number;
}
