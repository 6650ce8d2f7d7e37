/**
 * The API server as the operator uses it: JSON with its kinds of patches, and watches as streams of
 * events.
 */

export const APPLY = 'application/apply-patch+yaml';
export const MERGE = 'application/merge-patch+json';

export type Json = Readonly<Record<string, unknown>>;

export interface KubeRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: unknown;
  readonly contentType?: string;
  /** For what the API server passes the request on to. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal;
}

/** What the API server adds to some answers. */
export interface StatusDetails {
  readonly causes?: readonly { readonly reason?: string; readonly message?: string }[];
  readonly retryAfterSeconds?: number;
}

/** An answer other than success, or no answer. */
export class KubeError extends Error {
  override readonly name = 'KubeError';
  /** HTTP status; 0 when the server did not answer. */
  readonly status: number;
  /** The reason as Kubernetes names it: `NotFound`, `Conflict`, `Expired`. */
  readonly reason: string;
  readonly details: StatusDetails;

  constructor(
    status: number,
    reason: string,
    message: string,
    { cause, details = {} }: { cause?: unknown; details?: StatusDetails } = {},
  ) {
    super(message, cause === undefined ? undefined : { cause });
    this.status = status;
    this.reason = reason;
    this.details = details;
  }
}

export function isKubeError(error: unknown, ...statuses: readonly number[]): error is KubeError {
  return error instanceof KubeError && (statuses.length === 0 || statuses.includes(error.status));
}

/**
 * Answers that are about the object itself: malformed (also 500, from server-side apply),
 * forbidden, over a quota, invalid, too large.
 */
const REFUSALS = [400, 403, 413, 422, 500] as const;

/**
 * The API server or one of its hooks refuses the object as it is. The same request gets the same
 * answer until somebody fixes the cause.
 */
export function isRefusal(error: unknown): error is KubeError {
  return isKubeError(error, ...REFUSALS);
}

/** What the rest of the operator uses. Tests replace it. */
export interface KubeApi {
  /** @throws {KubeError} */
  request(request: KubeRequest): Promise<Json>;
  /**
   * The parsed lines of a watch, until the server ends it or `signal` is aborted.
   * @throws {KubeError} also if the connection breaks
   */
  watch(
    path: string,
    query: Readonly<Record<string, string>>,
    signal: AbortSignal,
  ): AsyncIterable<Json>;
}

/** For tools that also read text, such as logs. */
export interface KubeTextApi extends KubeApi {
  /**
   * The end of a text, in whole lines.
   * @throws {KubeError}
   */
  tail(request: KubeRequest, bytesMax: number): Promise<string>;
}

/**
 * Whether a disruption budget has refused an eviction.
 * Other answers with this status only ask for some time: the budget is still being computed, or the
 * server is overloaded.
 */
export function isBudgetUsedUp({ details }: KubeError): boolean {
  const isOfBudget = (details.causes ?? []).some(({ reason }) => reason === 'DisruptionBudget');
  return isOfBudget && (details.retryAfterSeconds ?? 0) === 0;
}
