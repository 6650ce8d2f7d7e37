/** The settings of an operator. */
export interface OperatorSettings {
  /** Manages only the clusters of one namespace; null: of all. */
  readonly namespace: string | null;
  /** With `namespace`: where else it watches WalrusTopics and WalrusUsers. */
  readonly teamNamespaces?: readonly string[];
  /** The namespace of its Lease: its own. */
  readonly leaseNamespace: string;
  /**
   * The name of the Lease. All operators that manage the same clusters share it; others use another
   * one.
   */
  readonly leaseName: string;
  /** The namespace of its pod; absent if it is not in Kubernetes. */
  readonly podNamespace?: string;
  /** The identity of this process: the name of the pod. */
  readonly identity: string;
  /**
   * The image for clusters that name neither an image nor a version; absent: `imageRepository` with
   * the operator's version.
   */
  readonly image?: string;
  readonly imageRepository: string;
  /** The web address of docs/operations.md; absent: no links in alerts. */
  readonly runbookUrl?: string;
  /** Whether the platform assigns the user ids of pods, as OpenShift does. */
  readonly hasPlatformUserIds?: boolean;
  readonly host: string;
  readonly port: number;
  readonly logLevel: 'debug' | 'info' | 'warn' | 'error';
  /** How often the operator checks a cluster in which nothing changes. */
  readonly resyncMs: number;
  /** For tests on this machine: the HTTP port of the nodes. */
  readonly nodeHttpPort?: number;
}
