/**
 * Expected failures: what a user, a network or a disk can cause. Each has a code of this union, a
 * line in docs/reference/errors.md and, when it crosses the wire, a number in
 * protocol/errorCodes.ts (a test compares the three). Bugs are assertions instead (assert.ts).
 */

/** Every code, and whether a retry can help. */
export const ERROR_CODES = {
  /** The request cannot be understood: a bad frame, field or value. */
  MALFORMED: { retriable: false },
  /** A frame, record or batch is larger than the limit. */
  TOO_LARGE: { retriable: false },
  /** A command or request that this version does not have. */
  UNKNOWN_COMMAND: { retriable: false },
  /** A version of a protocol or format that this build does not speak. */
  UNSUPPORTED_VERSION: { retriable: false },
  /** The cluster's feature level is too low for it: some nodes run, or ran, an earlier version. */
  FEATURE_UNAVAILABLE: { retriable: false },
  /** A peer or client that belongs to another cluster. */
  WRONG_CLUSTER: { retriable: false },
  /** A setting, flag or argument that is unknown or out of range. */
  INVALID_CONFIG: { retriable: false },
  INVALID_TOPIC_NAME: { retriable: false },
  TOPIC_NOT_FOUND: { retriable: false },
  TOPIC_EXISTS: { retriable: false },
  PARTITION_NOT_FOUND: { retriable: false },
  /** A replication setting other than 1/1, 3/2, 5/3, or larger than the cluster. */
  INVALID_REPLICATION: { retriable: false },
  /** Fewer healthy disks than the ack quorum needs. */
  NOT_ENOUGH_REPLICAS: { retriable: true },
  /**
   * This node does not lead the partition, segment or metadata; `details.leader` may name the
   * leader.
   */
  NOT_LEADER: { retriable: true },
  /** The metadata has no leader at the moment, or did not answer in time. */
  METADATA_UNAVAILABLE: { retriable: true },
  /** The outcome of a request is unknown: it may or may not have taken effect. */
  TIMED_OUT: { retriable: true },
  /** The segment is closed, or is being closed: go to its successor. */
  SEGMENT_SEALED: { retriable: true },
  /** The segment's replica was fenced by a recovery with a higher epoch. */
  FENCED: { retriable: true },
  /** Segment, session token or target disk do not match. */
  WRONG_TOKEN: { retriable: false },
  /** A batch whose base offset is not the replica's tail. */
  OUT_OF_ORDER_APPEND: { retriable: true },
  OFFSET_OUT_OF_RANGE: { retriable: false },
  /** A producer sequence that leaves a gap. */
  OUT_OF_ORDER_SEQUENCE: { retriable: false },
  /** A newer producer with the same id has taken over. */
  PRODUCER_FENCED: { retriable: false },
  /** The producer id is not known any more. */
  UNKNOWN_PRODUCER: { retriable: false },
  /** A batch whose checksum or layout is wrong. */
  CORRUPT_BATCH: { retriable: false },
  /** A damaged replica on a disk. Another one may be intact. */
  CORRUPT_SEGMENT: { retriable: true },
  /**
   * A node that cannot answer, because its copy is lost, damaged or unreadable now. Never means
   * "empty".
   */
  REPLICA_UNKNOWN: { retriable: true },
  SEGMENT_NOT_FOUND: { retriable: true },
  /** There is no space for new data. Reads continue. */
  DISK_FULL: { retriable: true },
  /** An I/O error; the disk is read-only from then on. */
  DISK_FAILED: { retriable: true },
  /** The data directory is used by another process. */
  DATA_DIR_LOCKED: { retriable: false },
  /** The data directory belongs to another node, cluster or format. */
  WRONG_DATA_DIR: { retriable: false },
  /** The disk is not the one registered under this identity, or is an older state of it. */
  DISK_REFUSED: { retriable: false },
  /** The node was decommissioned, and its disk holds nothing that the cluster needs. */
  NODE_REMOVED: { retriable: false },
  ADDRESS_IN_USE: { retriable: false },
  CONNECTION_FAILED: { retriable: true },
  /** Certificates or settings of the two sides do not fit together; nothing else was sent. */
  TLS_FAILED: { retriable: true },
  /** A bounded queue is full: slow down. */
  OVERLOADED: { retriable: true },
  /** The node is stopping. */
  SHUTTING_DOWN: { retriable: true },
  /** A named bound of the metadata is reached, such as that of topics, segments or users. */
  LIMIT_REACHED: { retriable: false },
  /** No group with this name has offsets. */
  GROUP_NOT_FOUND: { retriable: false },
  /** The transactional id is unknown, has expired, or belongs to another producer id. */
  TRANSACTIONAL_ID_NOT_FOUND: { retriable: false },
  /** The transaction is not in a state that allows the request. */
  INVALID_TRANSACTION_STATE: { retriable: false },
  /** Only its mirror writes to the topic. */
  TOPIC_READ_ONLY: { retriable: false },
  /** The topics of a prefix have reached their storage quota. */
  STORAGE_QUOTA_EXCEEDED: { retriable: false },
  /** The registry has no such subject, version or schema. */
  SCHEMA_NOT_FOUND: { retriable: false },
  /** A schema cannot be parsed, or exceeds a limit. */
  INVALID_SCHEMA: { retriable: false },
  /** A schema breaks its subject's compatibility level. */
  INCOMPATIBLE_SCHEMA: { retriable: false },
  /** No user has this name. */
  USER_NOT_FOUND: { retriable: false },
  /** No node has this id. */
  NODE_NOT_FOUND: { retriable: false },
  /** The name and the password do not belong together, or this connection cannot sign in. */
  AUTHENTICATION_FAILED: { retriable: false },
  /** The ACLs do not allow it. */
  NOT_AUTHORIZED: { retriable: false },
  /** The expected state was no longer true (compare-and-set). */
  CONFLICT: { retriable: true },
  /** A Raft proposal that was refused because of the membership rules. */
  INVALID_MEMBERSHIP: { retriable: false },
} as const satisfies Record<string, { retriable: boolean }>;

export type ErrorCode = keyof typeof ERROR_CODES;
export type ErrorDetails = Readonly<Record<string, string | number | boolean>>;

/** A failure that a caller can expect and handle. */
export class WalrusError extends Error {
  override readonly name = 'WalrusError';
  readonly code: ErrorCode;
  readonly retriable: boolean;
  readonly details: ErrorDetails;

  /**
   * @param code - The kind of failure.
   * @param message - What is wrong, what is allowed and what to do, as one sentence without a
   *   period.
   */
  constructor(
    code: ErrorCode,
    message: string,
    options?: { details?: ErrorDetails; cause?: unknown },
  ) {
    super(message, options?.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.retriable = ERROR_CODES[code].retriable;
    this.details = options?.details ?? {};
  }
}

/** Narrows an `unknown` from a catch clause to a failure with one of the given codes. */
export function isWalrusError(
  error: unknown,
  ...codes: readonly ErrorCode[]
): error is WalrusError {
  return error instanceof WalrusError && (codes.length === 0 || codes.includes(error.code));
}

/** The message of anything that was thrown. It never throws, since it runs in error handlers. */
export function messageOf(error: unknown): string {
  try {
    // Also for an error of another realm, and for a plain object that imitates one.
    const { message } = Object(error) as { readonly message?: unknown };
    return typeof message === 'string' ? message : String(error);
  } catch {
    return 'The error cannot be printed';
  }
}

/**
 * The code of the cause of a failure: `details.cause` if its own code only says that the outcome is
 * unknown.
 */
export function causeCodeOf({ code, details }: WalrusError): ErrorCode {
  const { cause } = details;
  const isKnown = typeof cause === 'string' && Object.hasOwn(ERROR_CODES, cause);
  return isKnown ? (cause as ErrorCode) : code;
}
