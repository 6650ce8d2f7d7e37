/** What a caller may add to a request on a connection. */

/** Asks for the beginning of a response before the rest has arrived. */
export interface HeadWatch {
  readonly sizeBytes: number;
  /**
   * Called at most once, and not if the rest arrives together with the head.
   * @param bytes - At least `sizeBytes` of the body, valid during the call.
   */
  onArrived(bytes: Uint8Array): void;
}

export interface RequestOptions {
  readonly head?: HeadWatch | undefined;
  /** When the caller stops waiting for a slow link. That does not close the connection. */
  readonly deadlineMs?: number | undefined;
}
