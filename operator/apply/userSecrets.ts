/** The Secrets of users: those that the operator makes, and those that people give. */
import { createHash, randomBytes } from 'node:crypto';
import { isOfTeam } from '../api/declared.ts';
import { API_VERSION, CLUSTER_ID_ANNOTATION, GROUP } from '../api/walrusCluster.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import {
  USER_KIND,
  isFirstUser,
  ownSecretOf,
  passwordKeyOf,
  userNameOf,
} from '../api/walrusUser.ts';
import type { WalrusUser } from '../api/walrusUser.ts';
import { PASSWORD_OMITTED, clientProperties, isLiteral } from '../desired/clientProperties.ts';
import { bootstrapAddressOf, claimLabelsOf, registryAddressOf } from '../desired/names.ts';
import type { KubernetesObject } from '../desired/types.ts';
import { isRefusal } from '../kube/api.ts';
import type { SecretPlace, SecretTexts } from '../observe/security.ts';
import { ClusterSecrets } from './clusterSecrets.ts';
import type { ClusterSecretsOptions, Texts } from './clusterSecrets.ts';

const PASSWORD_BYTES = 24;
/** A digest of `secretTemplate`, by which a removed key is noticed. */
const TEMPLATE_ANNOTATION = `${GROUP}/secret-template`;
/** Says whether an existing user without a Secret gets a new password. */
const PASSWORD_ANNOTATION = `${GROUP}/password`;
const ORIGIN_UNKNOWN =
  'The user came with the backup, which does not say whether its password was generated, and it has no Secret. ' +
  `Annotate the WalrusUser with ${PASSWORD_ANNOTATION}=Generate for a new password and a Secret, or with ${PASSWORD_ANNOTATION}=Keep`;

export interface UserPassword {
  readonly password: string;
  /** Changes with the Secret. */
  readonly version: string;
  /** The version before this pass updated the Secret's other keys, with the same password. */
  readonly earlierVersion?: string;
  readonly secretName: string;
  readonly key: string;
}

/** Why there is no password. */
export interface NoPassword {
  readonly problem: string;
}

interface Login {
  /** '' without TLS. */
  readonly ca: string;
  readonly password: string;
}

interface SecretContext {
  /** The CA of the cluster; '' without TLS. */
  readonly ca: string;
  /** Whether the cluster has the user. Without a Secret of the operator, it keeps its password. */
  readonly isThere: boolean;
  /** Returns the password that the operator once generated, if it still works. */
  readonly recall: () => Promise<string | null>;
  /** Asks whether an operator has generated the user's password; null if the cluster cannot say. */
  readonly isGenerated: () => Promise<boolean | null>;
}

export class UserSecrets {
  readonly #secrets: ClusterSecrets;

  constructor(options: ClusterSecretsOptions) {
    this.#secrets = new ClusterSecrets(options);
  }

  /**
   * The password that a user is to have.
   * @returns null if nobody but the user knows it.
   * @throws {KubeError}, {Deposed}
   */
  async passwordOf(
    cluster: WalrusCluster,
    user: WalrusUser,
    context: SecretContext,
  ): Promise<UserPassword | NoPassword | null> {
    const { ca, isThere } = context;
    const { password: given } = user.spec;
    const secretName = given?.secretName ?? ownSecretOf(user);
    const secret = await this.#secrets.read(cluster, beside(user, secretName));
    if (given !== undefined) return givenPassword(cluster, secret, given);
    if (isForeign(secret, user)) {
      return { problem: `The Secret ${secretName} belongs to something else. Delete it` };
    }
    const isAdopted = passwordIn(secret) === '' && isThere && !needsSecret(user);
    const password = isAdopted
      ? await passwordOfExisting(cluster, user, context)
      : passwordIn(secret) || newPassword();
    return typeof password === 'string'
      ? await this.#keepGenerated(cluster, user, { ca, password, secret })
      : password;
  }

  async #keepGenerated(
    cluster: WalrusCluster,
    user: WalrusUser,
    { ca, password, secret }: Login & { readonly secret: SecretTexts | null },
  ): Promise<UserPassword> {
    const earlier = secret !== null &&
      passwordIn(secret) !== '' && { earlierVersion: versionIn(cluster, secret.version) };
    const texts = { ...loginOf(cluster, user, { ca, password }), password };
    const version = isUpToDate(secret, secretOf(cluster, user), texts)
      ? secret.version
      : await this.#writeOwn(cluster, user, texts);
    return {
      password,
      secretName: ownSecretOf(user),
      key: passwordKeyOf(user),
      version: versionIn(cluster, version),
      ...earlier,
    };
  }

  /**
   * Keeps client properties for a user with `spec.password`, which also works without them.
   * @returns what the properties of any user lack, for its status, or ''.
   * @throws {KubeError}, {Deposed}
   */
  async keepProperties(cluster: WalrusCluster, user: WalrusUser, login: Login): Promise<string> {
    const remark = isLiteral(login.password) ? '' : PASSWORD_OMITTED;
    if (user.spec.password === undefined) return remark;
    const name = ownSecretOf(user);
    const secret = await this.#secrets.read(cluster, beside(user, name));
    if (isForeign(secret, user))
      return `No client properties were written, because the Secret ${name} is not the operator's`;
    // The key `password` is only for a generated one: a copy would outlive `spec.password`.
    const generated = passwordIn(secret);
    const texts = {
      ...loginOf(cluster, user, login),
      ...(generated !== '' && { password: generated }),
    };
    try {
      if (!isUpToDate(secret, secretOf(cluster, user), texts))
        await this.#writeOwn(cluster, user, texts);
      return remark;
    } catch (error) {
      if (!isRefusal(error)) throw error;
      return `No client properties were written: ${error.message}`;
    }
  }

  /** @returns the version of the Secret. */
  async #writeOwn(cluster: WalrusCluster, user: WalrusUser, texts: Texts): Promise<string> {
    await this.#secrets.write(cluster, secretOf(cluster, user), texts);
    const written = await this.#secrets.read(cluster, beside(user, ownSecretOf(user)));
    return written?.version ?? '';
  }
}

/** A WalrusUser only ever names Secrets of its own namespace. */
export function beside({ metadata: { namespace } }: WalrusUser, name: string): SecretPlace {
  return { namespace, name };
}

/**
 * Decides about a user that the cluster has, and that has no Secret. A generated password is
 * replaced, because it went with its Secret. Any other is in use somewhere, and stays.
 */
async function passwordOfExisting(
  cluster: WalrusCluster,
  user: WalrusUser,
  { recall, isGenerated }: SecretContext,
): Promise<string | NoPassword | null> {
  const recalled = await recall();
  if (recalled !== null) return recalled;
  const choice = user.metadata.annotations?.[PASSWORD_ANNOTATION];
  if (choice === 'Generate') return newPassword();
  if (choice === 'Keep') return null;
  if (choice !== undefined)
    return { problem: `The annotation ${PASSWORD_ANNOTATION} must be Generate or Keep` };
  // No ledger has a team's password, which its running applications may still use.
  if (isOfTeam(user) && !isRestored(cluster)) return null;
  const wasGenerated = await isGenerated();
  if (wasGenerated === true) return newPassword();
  return wasGenerated === null && isRestored(cluster) ? { problem: ORIGIN_UNKNOWN } : null;
}

function newPassword(): string {
  return randomBytes(PASSWORD_BYTES).toString('base64url');
}

function idOf({ metadata }: WalrusCluster): string {
  return metadata.annotations?.[CLUSTER_ID_ANNOTATION] ?? '';
}

function isRestored({ spec, status }: WalrusCluster): boolean {
  return (spec.restore ?? status?.restoredFrom) !== undefined;
}

/**
 * A WalrusUser outlives a cluster that is restored or resumes from other volumes, and what one
 * cluster was given says nothing about another.
 */
function versionIn(cluster: WalrusCluster, version: string): string {
  // A backup may be older than a Secret, even if the restored cluster has the same id.
  return `${isRestored(cluster) ? 'restored/' : ''}${idOf(cluster)}/${version}`;
}

function givenPassword(
  cluster: WalrusCluster,
  secret: SecretTexts | null,
  { secretName, key }: NonNullable<WalrusUser['spec']['password']>,
): UserPassword | NoPassword {
  if (secret === null) return { problem: `The Secret ${secretName} does not exist` };
  // A file that an editor has written ends with a line feed.
  const password = (secret.texts[key] ?? '').replace(/\r?\n$/, '');
  if (password !== '')
    return { password, secretName, key, version: versionIn(cluster, secret.version) };
  return { problem: `The Secret ${secretName} has no password in ${key}` };
}

/** What a program needs to connect as the user, besides its credentials. */
export function contactOf(cluster: WalrusCluster, user: WalrusUser, ca: string): Texts {
  return {
    username: userNameOf(user),
    address: bootstrapAddressOf(cluster),
    ...(ca === '' ? {} : { 'ca.crt': ca }),
  };
}

function loginOf(cluster: WalrusCluster, user: WalrusUser, { ca, password }: Login): Texts {
  const endpoint = {
    address: bootstrapAddressOf(cluster),
    registryAddress: registryAddressOf(cluster),
    ca,
  };
  return {
    ...contactOf(cluster, user, ca),
    ...clientProperties(endpoint, { username: userNameOf(user), password }),
  };
}

function passwordIn(secret: SecretTexts | null): string {
  return secret?.texts['password'] ?? '';
}

/** Somebody has deleted it, to get a new password, or a backup has brought the first user back. */
function needsSecret(user: WalrusUser): boolean {
  return user.status?.secretName !== undefined || isFirstUser(user);
}

/** A restored Secret has no owner. It is adopted if the operator made it for this very user. */
export function isForeign(secret: SecretTexts | null, user: WalrusUser): boolean {
  if (secret === null || secret.ownerUid === user.metadata.uid) return false;
  const isOrphan = secret.ownerUid === '' && secret.isOwn;
  return !isOrphan || secret.texts['username'] !== userNameOf(user);
}

/** Whether a user's Secret has an owner, the wanted metadata and these texts. */
export function isUpToDate(
  secret: SecretTexts | null,
  { metadata }: KubernetesObject,
  texts: Texts,
): secret is SecretTexts {
  if (secret === null || secret.ownerUid === '') return false;
  const { labels, annotations = {} } = metadata;
  return (
    secret.annotations[TEMPLATE_ANNOTATION] === annotations[TEMPLATE_ANNOTATION] &&
    hasAll(secret.annotations, annotations) &&
    hasAll(secret.labels, labels) &&
    hasAll(secret.texts, texts)
  );
}

function hasAll(present: Texts, wanted: Texts = {}): boolean {
  return Object.entries(wanted).every(([key, text]) => present[key] === text);
}

/** Kubernetes deletes it with its WalrusUser. */
export function secretOf(cluster: WalrusCluster, user: WalrusUser): KubernetesObject {
  const { name, namespace, uid } = user.metadata;
  const { secretTemplate: template } = user.spec;
  const digest = createHash('sha256')
    .update(JSON.stringify(template ?? {}))
    .digest('base64url');
  const owner = { apiVersion: API_VERSION, kind: USER_KIND, name, uid, controller: true } as const;
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: {
      name: ownSecretOf(user),
      namespace,
      labels: {
        ...template?.labels,
        ...claimLabelsOf(cluster),
        'app.kubernetes.io/component': 'user',
      },
      ...(template && { annotations: { ...template.annotations, [TEMPLATE_ANNOTATION]: digest } }),
      ownerReferences: [{ ...owner, blockOwnerDeletion: false }],
    },
    type: 'Opaque',
  };
}
