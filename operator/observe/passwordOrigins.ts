/**
 * Asks and tells a cluster which passwords the operator has generated. That record is in its
 * backups and on its volumes, so it outlasts the Secrets.
 */
import { supports } from '../../base/cluster/features.ts';
import { WalrusError } from '../../base/errors.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { AdminRefusal } from './adminClient.ts';
import type { AdminClient } from './adminClient.ts';

export type OriginsClient = Pick<AdminClient, 'passwordOrigin' | 'setPasswordOrigin'>;

export class PasswordOrigins {
  readonly #admin: OriginsClient;
  /** Empty while the cluster cannot record origins. */
  readonly #hosts: readonly string[];

  /** @param addresses - `host:port` of the nodes that are ready. */
  constructor(admin: OriginsClient, { status }: WalrusCluster, addresses: readonly string[]) {
    const isSupported = supports({ featureLevel: status?.featureLevel ?? 0 }, 'passwordOrigins');
    this.#admin = admin;
    this.#hosts = isSupported ? addresses.map((each) => each.replace(/^\[|\]?:\d+$/g, '')) : [];
  }

  /** @returns null if the cluster has no record. @throws {WalrusError} if no node responds. */
  async isGenerated(name: string): Promise<boolean | null> {
    if (this.#hosts.length === 0) return null;
    for (const host of this.#hosts) {
      const origin = await this.#admin.passwordOrigin(host, name);
      if (origin !== null) return origin.isGenerated;
    }
    throw new WalrusError('TIMED_OUT', 'No node responds on its admin API');
  }

  /** Whether the cluster could record the origin of a user's password, and has not yet. */
  async isUnrecorded(name: string): Promise<boolean> {
    const [host] = this.#hosts;
    return (
      host !== undefined && (await this.#admin.passwordOrigin(host, name))?.isGenerated === null
    );
  }

  /** A failure delays nothing. @returns false if it is worth repeating. */
  async record(name: string, isGenerated: boolean): Promise<boolean> {
    const [host] = this.#hosts;
    if (host === undefined) return false;
    try {
      await this.#admin.setPasswordOrigin(host, name, isGenerated);
      return true;
    } catch (error) {
      if (!(error instanceof AdminRefusal)) throw error;
      return false;
    }
  }
}
