/**
 * Who did what: one line for each login, rejection and change, in the category `audit` of a log.
 * What repeats within a minute is counted, and the count follows in one line at its end, so that a
 * loop of rejected requests fills neither the log nor the memory.
 */
import type { Clock } from '../../base/system/clock.ts';
import type { LogFields, Logger } from '../../base/system/log.ts';

/** How long equal events are counted instead of written. */
const WINDOW_MS = 60_000;
/** Different events in one window. The others are only counted. */
const EVENT_COUNT_MAX = 1000;
const TEXT_LENGTH_MAX = 2000;

export interface AuditEvent {
  readonly event: 'sign-in' | 'refusal' | 'change';
  /** Absent in a failed login that names no user of the cluster. */
  readonly user?: string;
  /** Of the client: `host:port`. */
  readonly address: string;
  /** 'done', or why not. */
  readonly outcome: string;
  /** The request, or how the user authenticates. */
  readonly what: string;
  /** What the request is about: `topic orders`. */
  readonly on?: string;
  /** Why a certificate or a token is rejected. */
  readonly reason?: string;
}

export class AuditLog {
  readonly #logger: Logger;
  readonly #clock: Clock;
  /** How often each event of the window came again. */
  readonly #repeats = new Map<string, { readonly fields: LogFields; count: number }>();
  #othersCount = 0;
  #isWindowOpen = false;

  constructor(logger: Logger, clock: Clock) {
    this.#logger = logger;
    this.#clock = clock;
  }

  record(event: AuditEvent): void {
    const { address, ...rest } = event;
    const fields = plain(rest);
    const host = address.slice(0, address.lastIndexOf(':'));
    const key = JSON.stringify([host, fields]);
    const known = this.#repeats.get(key);
    if (known !== undefined) known.count += 1;
    else if (this.#repeats.size >= EVENT_COUNT_MAX) this.#othersCount += 1;
    else {
      this.#repeats.set(key, { fields: { ...fields, address: host }, count: 0 });
      this.#write({ ...fields, address });
      this.#openWindow();
    }
  }

  #openWindow(): void {
    if (this.#isWindowOpen) return;
    this.#isWindowOpen = true;
    this.#clock.setTimer(WINDOW_MS, () => {
      this.#isWindowOpen = false;
      this.flush();
    });
  }

  /** Writes the counts so far: at the end of a window, and when the node stops. */
  flush(): void {
    for (const { fields, count } of this.#repeats.values()) {
      if (count > 0) this.#write({ ...fields, repeats: count });
    }
    if (this.#othersCount > 0) this.#write({ event: 'others', repeats: this.#othersCount });
    this.#repeats.clear();
    this.#othersCount = 0;
  }

  #write(fields: LogFields): void {
    this.#logger.log('info', 'audit', { category: 'audit', ...fields });
  }
}

/** Texts of users, short and without characters that change how a line is shown or cut. */
function plain(fields: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(fields).map(([name, text]) => [
      name,
      (text.length <= TEXT_LENGTH_MAX ? text : `${text.slice(0, TEXT_LENGTH_MAX)}...`).replace(
        /[\p{C}\p{Zl}\p{Zp}]/gu,
        '?',
      ),
    ]),
  );
}
