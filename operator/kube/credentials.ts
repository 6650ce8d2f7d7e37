/**
 * The account that the operator uses at the API server: the user of the kubeconfig, or the service
 * account of its pod. All problems with it, such as a failing plugin, a missing file or an expired
 * login, are temporary failures of the request: people can fix them while the operator runs.
 */
import type https from 'node:https';
import type { KubeConfig } from '@kubernetes/client-node';
import type { Clock } from '../../base/system/clock.ts';
import { messageOf } from '../../base/errors.ts';
import type { Logger } from '../../base/system/log.ts';
import { readUserText } from '../../client/io/userText.ts';
import { KubeError } from './api.ts';
import { pluginOf } from './credentialPlugin.ts';
import type { Identity } from './identity.ts';
import type { PodAccess } from './podAccess.ts';
import type { Credential } from './credentialPlugin.ts';
import { PluginCredentials } from './pluginCredentials.ts';
import { runPlugin } from './runPlugin.ts';

export interface CredentialsOptions {
  readonly clock: Clock;
  readonly logger: Logger;
}

export class Credentials {
  readonly #config: KubeConfig | PodAccess;
  readonly #plugin: PluginCredentials | null;
  #problem: string | null = null;

  constructor(config: KubeConfig | PodAccess, options: CredentialsOptions) {
    const cluster = config.getCurrentCluster();
    const plugin = cluster === null ? null : pluginOf(config.getCurrentUser(), cluster);
    this.#config = config;
    this.#plugin =
      plugin === null ? null : new PluginCredentials({ ...options, plugin, run: runPlugin });
    if (plugin !== null && 'loadFromOptions' in config) takeOver(config);
  }

  /** Why no request can be made, in a sentence; null if no problem is known. */
  get problem(): string | null {
    return this.#plugin?.problem ?? this.#problem;
  }

  /**
   * Adds TLS settings and the credentials to a request.
   * @returns the credentials of the plugin, to report if they are refused.
   * @throws {KubeError}
   */
  async apply(options: https.RequestOptions, signal: AbortSignal): Promise<Credential | null> {
    try {
      const credential = (await within(signal, this.#plugin?.get())) ?? null;
      await within(signal, this.#config.applyToHTTPSOptions(options));
      await within(signal, applyIdentity(options, this.#config.getCurrentUser()));
      identify(options, credential);
      this.#problem = null;
      return credential;
    } catch (error) {
      if (error instanceof KubeError) throw error;
      const why = `There are no credentials for the API server: ${messageOf(error)}`;
      if (!signal.aborted) this.#problem = why;
      throw new KubeError(0, 'NoCredentials', this.problem ?? why, { cause: error });
    }
  }

  /** The API server refuses these credentials. */
  refused(credential: Credential): void {
    this.#plugin?.refused(credential);
  }

  /** Stops a running plugin. */
  stop(): void {
    this.#plugin?.stop();
  }
}

/** Removes from the configuration what the plugin does instead. */
function takeOver(config: KubeConfig): void {
  const current = config.getCurrentUser();
  const users = config
    .getUsers()
    .map((user) =>
      user.name === current?.name ? { ...user, exec: null, authProvider: null } : user,
    );
  config.loadFromOptions({
    users,
    clusters: config.getClusters(),
    contexts: config.getContexts(),
    currentContext: config.getCurrentContext(),
  });
}

/** Adds what the client library ignores. A token file is read each time, because it is renewed. */
async function applyIdentity(options: https.RequestOptions, user: Identity | null): Promise<void> {
  const headers = options.headers as Record<string, unknown>;
  Object.assign(headers, user?.impersonation);
  if (user?.tokenFile === undefined) return;
  try {
    const token = (await readUserText(user.tokenFile)).trim();
    if (token === '') throw new Error(`the token file ${user.tokenFile} is empty`);
    headers['Authorization'] = `Bearer ${token}`;
  } catch (error) {
    if (user.token === undefined) throw error;
  }
}

/** Tokens may come from files, where the last line ends with a line break. */
function identify(options: https.RequestOptions, credential: Credential | null): void {
  const headers = options.headers as Record<string, string | undefined>;
  const token = credential?.token ?? null;
  const authorization = token === null ? headers['Authorization'] : `Bearer ${token}`;
  if (authorization !== undefined) headers['Authorization'] = authorization.trim();
  Object.assign(options, credential?.certificate);
}

/** Ends the wait for something that cannot be stopped itself. */
async function within<T>(
  signal: AbortSignal,
  work: Promise<T> | undefined,
): Promise<T | undefined> {
  const end = new AbortController();
  const ended = new Promise<never>((_resolve, reject) => {
    const stop = (): void => reject(new Error('timed out'));
    if (signal.aborted) stop();
    signal.addEventListener('abort', stop, { once: true, signal: end.signal });
  });
  try {
    return await Promise.race([work, ended]);
  } finally {
    end.abort();
  }
}
