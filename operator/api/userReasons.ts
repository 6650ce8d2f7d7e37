/**
 * The reasons of the condition Ready of a WalrusUser: what each means and what to do about it.
 * docs/reference/kubernetes-reference.md is generated from this table.
 */
import type { ReadyJudgement } from './declared.ts';

export const USER_REASONS = {
  AsDeclared: 'The credentials, ACLs and quotas match the spec.',
  PasswordKept:
    'An existing user was adopted and keeps its password, so there is no Secret. Set `spec.password` to change it.',
  InProgress: 'The operator is creating the initial ACLs and quotas.',
  ClusterNotFound:
    'The WalrusCluster in `spec.cluster` is missing or being deleted. Create it, or recreate the WalrusUser for another cluster.',
  ClusterUnreachable:
    'No node is ready and reachable. Check the WalrusCluster. The operator retries every few seconds.',
  ClusterPaused:
    '`spec.paused` of the WalrusCluster is set, so the operator changes nothing. Unset it, and the operator continues.',
  Paused:
    'The user is in `spec.pausedUsers` of the WalrusCluster, so only revocations are applied.',
  DeclaredTwice: 'Another WalrusUser already manages this user. Delete one of the two.',
  Reserved:
    'The operator authenticates as this user, or the name belongs to a user who authenticates differently. Create the WalrusUser with another name.',
  NotGranted:
    'The WalrusCluster is in another namespace, and its grant does not cover the user, or some of its ACLs or quotas, or its nodes do not require mTLS of each other. The message says what is missing.',
  NotEnabled:
    'The WalrusCluster does not accept this token or certificate. The message names the field to set.',
  NotEnforced:
    'Access control of the WalrusCluster is off, so anybody may do anything, and new ACLs are not stored. The credentials and quotas apply. To close the client port, see docs/kubernetes-security.md.',
  SecretUnusable:
    'A Secret is missing, lacks the key, or has another owner, or a restored user needs the annotation `walrus.io/password`. Changes that take rights away still apply. The operator retries within a minute.',
  Refused:
    'The cluster or the API server rejected a change. Removed ACLs are revoked nevertheless. The operator retries within a minute.',
} as const satisfies Readonly<Record<string, string>>;

export type UserJudgement = ReadyJudgement<keyof typeof USER_REASONS>;
