/**
 * Follows a connection through ApiVersions and SASL. kafkajs and @platformatic/kafka take any close
 * during a login for wrong credentials, so a node lets it complete before it sends them away.
 */
import type { Clock } from '../../../base/system/clock.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import type { Authenticator } from '../../security/authenticator.ts';
import type { Served } from './handlers.ts';

const { ApiVersions, SaslHandshake, SaslAuthenticate } = KAFKA_APIS;

/** How long a close waits for a handshake. A login begins within this time of ApiVersions. */
export const HANDSHAKE_GRACE_MS = 2000;

export class Handshake {
  readonly #clock: Clock;
  readonly #authenticator: Pick<Authenticator, 'isDone'>;
  /** In `Versions`, a login may still follow. Reauthentication returns to `Login`. */
  #stage: 'Versions' | 'Login' | 'Complete' = 'Versions';
  #activeMs: number;
  #isVersionZero = false;

  constructor(clock: Clock, authenticator: Pick<Authenticator, 'isDone'>) {
    this.#clock = clock;
    this.#authenticator = authenticator;
    this.#activeMs = clock.monotonicMs();
  }

  get isInProgress(): boolean {
    if (this.#stage !== 'Versions') return this.#stage === 'Login';
    return this.#clock.monotonicMs() - this.#activeMs < HANDSHAKE_GRACE_MS;
  }

  /** After SaslHandshake 0, the SASL exchange has no Kafka headers. */
  get expectsBareToken(): boolean {
    return this.#isVersionZero && !this.#authenticator.isDone;
  }

  /** Call it when a request arrives. @returns whether the request belongs to the handshake. */
  noteRequest(frame: Uint8Array): boolean {
    if (this.expectsBareToken) return true;
    const key = ((frame[0] ?? 0) << 8) | (frame[1] ?? 0);
    if (key === SaslHandshake.key) this.#stage = 'Login';
    if (key === ApiVersions.key || key === SaslHandshake.key || key === SaslAuthenticate.key)
      return true;
    if (this.#stage === 'Versions') this.#stage = 'Complete';
    return false;
  }

  /** @returns whether the response ends a login, or is one to an ordinary request. */
  noteResponse(served: Served, version: number, response: { errorCode?: number } | null): boolean {
    if (!served.isBeforeAuthentication) return true;
    this.#activeMs = this.#clock.monotonicMs();
    if (served.name === 'ApiVersions') return false;
    const hasFailed = (response?.errorCode ?? 0) !== 0;
    const isStart = served.name === 'SaslHandshake';
    if (isStart) this.#isVersionZero = version === 0 && !hasFailed;
    const isComplete = hasFailed || (!isStart && this.#authenticator.isDone);
    if (isComplete) this.#stage = 'Complete';
    return isComplete;
  }
}
