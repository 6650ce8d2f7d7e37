/** What `walrus mirror check` and `import-access` report. */

export interface Finding {
  /** A blocker prevents copying. A warning needs a decision before the cutover. */
  readonly severity: 'blocker' | 'warning' | 'note';
  /** Stable, for scripts. */
  readonly code: string;
  readonly problem: string;
  readonly remedy: string;
  /** The topics, groups, users or ACLs concerned. */
  readonly subjects: readonly string[];
}

type Kind = readonly [severity: Finding['severity'], problem: string, remedy: string];

const EXCLUDE = 'leave them out with --exclude-topics';

const KINDS = {
  'no-topics': [
    'blocker',
    'No topic is selected',
    'Check --topics, and that --from and --addr are not swapped. Allow Describe on the topics at the source',
  ],
  denied: [
    'blocker',
    "The source's ACLs deny requests that a mirror needs",
    'Allow Read and DescribeConfigs on the topics, and Describe on the groups',
  ],
  'missing-topic': [
    'blocker',
    'The source does not show some topics that --topics names',
    'Check the names, and allow Read and DescribeConfigs on them at the source',
  ],
  'hidden-groups': [
    'blocker',
    "The source's ACLs may hide groups that match these patterns",
    'Allow Describe on the cluster and on the groups, or name each group with --groups',
  ],
  unavailable: [
    'blocker',
    'Parts of the source cannot be read',
    'Make sure that every broker is up and reachable at its advertised address, then check again',
  ],
  'registry-off': [
    'blocker',
    "The destination's schema registry is off, so the source's schemas cannot be copied",
    'Turn on the setting schemaRegistry, or give --from-registry none',
  ],
  'old-format': [
    'blocker',
    'Topics use a message format from before Kafka 0.11',
    `Raise message.format.version and delete the old records or let them expire, or ${EXCLUDE}`,
  ],
  'too-many-partitions': [
    'blocker',
    'Topics have more partitions than Walrus allows',
    `Repartition them at the source, or ${EXCLUDE}`,
  ],
  'invalid-group': [
    'blocker',
    'Walrus cannot store the ids or offsets of some groups',
    'Leave them out with --exclude-groups, and set their offsets with `walrus group set-offsets`',
  ],
  limit: [
    'blocker',
    'The mirror would exceed limits of the destination',
    'Select fewer topics or groups, or see docs/reference/limits.md',
  ],
  'no-mirroring': [
    'blocker',
    'The destination does not accept mirrors',
    'Upgrade its nodes, and see `walrus cluster upgrade`',
  ],
  'same-cluster': [
    'blocker',
    'The source and the destination are the same cluster',
    'Name the source with --from, and the destination with --addr',
  ],
  'topic-exists': [
    'blocker',
    'The destination has other topics with these names',
    `Check that --from and --addr are not swapped. Then delete them there with \`walrus topic delete\`, or ${EXCLUDE}`,
  ],
  'not-copying': [
    'blocker',
    'The destination no longer copies these topics',
    `To start over, save the records that only it has, and run \`walrus topic delete\` and \`walrus mirror recopy\` there. Otherwise ${EXCLUDE}`,
  ],
  space: [
    'blocker',
    "The records do not fit on the destination's disks",
    'Add disk space or an object store, or shorten the retention at the source',
  ],
  'unmatched-pattern': [
    'warning',
    'Some patterns of --topics match no topic that the source shows',
    'They are not regular expressions: * is the only wildcard',
  ],
  'missing-group': [
    'warning',
    'Some groups that --groups names have no offsets in the selected topics',
    'Check the names, in which * is the only wildcard, and --topics',
  ],
  'group-exists': [
    'warning',
    'The destination has groups with these names, and keeps the offsets of a group that was used there',
    'Delete them there with `walrus group delete`, or leave them out with --exclude-groups',
  ],
  'large-batches': [
    'warning',
    'Topics may hold records that are too large for the default limits, and such a record blocks its partition',
    'Set --max-frame-bytes on every node above the largest record, and raise any memory limit that lowers it. Records of 64 MiB or more cannot be copied',
  ],
  'open-transaction': [
    'warning',
    'Open transactions hold partitions back until they end',
    'If this persists, find them with `kafka-transactions.sh find-hanging`, and abort them',
  ],
  'skipped-config': [
    'warning',
    'Some topic configs are not copied',
    'Where one matters, set its counterpart with `walrus topic alter` after the cutover',
  ],
  'broker-defaults': [
    'warning',
    "New topics would not get the source's broker defaults. Mirrored topics keep their configs",
    "If applications rely on a default, set it as shown. Topic defaults also apply to the destination's existing topics that have no value of their own",
  ],
  'no-topic-ids': [
    'warning',
    'The source has no topic ids, so a recreated topic may go unnoticed',
    'Do not recreate topics while they are mirrored, and run `walrus mirror verify` before the cutover',
  ],
  unchecked: [
    'warning',
    'Parts of the source were not checked',
    'If its ACLs are the cause, allow Describe and DescribeConfigs on the cluster. Without Describe, groups may be missing too',
  ],
  'offsets-topic-reader': [
    'warning',
    'Some clients read __consumer_offsets, which Walrus does not have',
    "Replace lag monitors such as Burrow with Walrus's consumer lag metrics",
  ],
  'streams-group': [
    'warning',
    'Groups use the Streams rebalance protocol (KIP-1071), which Walrus does not have',
    'Start these applications on Walrus with group.protocol=classic',
  ],
  'share-group': [
    'warning',
    'Share groups get only their start offsets, unless a Walrus source is promoted',
    'Otherwise, let them finish their backlog before the cutover, and set their configs with `walrus queue alter`',
  ],
  'schema-registry': [
    'warning',
    'A schema registry appears to keep its schemas at the source',
    "Copy its schemas into Walrus's registry with --from-registry or `walrus schema import`. To keep it instead, mirror its topic, stop it, promote the topic, and start it on Walrus",
  ],
  'registry-unavailable': [
    'warning',
    "The source's schema registry cannot be read, so no topic can be promoted with its schemas",
    'Check its URL and credentials, or give --from-registry none',
  ],
  'other-subjects': [
    'warning',
    'Subjects that are not named after a topic or a record are copied only if a copied schema references them',
    'If serializers use them directly, run `walrus schema import` before and after the cutover',
  ],
  passwords: [
    'warning',
    'SCRAM passwords cannot be read from the source',
    'Create these users with `walrus user create`',
  ],
  'acl-host-allow': [
    'warning',
    'Allow ACLs are skipped if their host is a CIDR range, which older brokers ignore, or is not an IP address',
    'If the source enforces ranges, import with --host-ranges',
  ],
  'acl-host-deny': [
    'warning',
    'Deny ACLs whose host is neither an IP address nor a CIDR range will deny all hosts',
    'Correct or delete them at the source',
  ],
  'acl-principal': [
    'warning',
    'Some principals have no certain name in Walrus, so their allow ACLs and quotas are skipped',
    'Name them with `walrus mirror import-access --principal-map FILE`, or use --same-names',
  ],
  'acl-unmapped-deny': [
    'warning',
    'Deny ACLs would miss these principals if a token or a certificate gives them another name in Walrus',
    'Name each with `walrus mirror import-access --principal-map FILE`: {"User:ann": "ann"} for a password, "ISSUER:ann" for a token, or the common name of a certificate',
  ],
  'acl-withheld': [
    'warning',
    'Allow ACLs are skipped, because they could admit a denied principal under another name',
    'Name the denied principals with `walrus mirror import-access --principal-map FILE`',
  ],
  'acl-unsupported': [
    'warning',
    'ACLs whose operation or resource has no counterpart in Walrus are skipped',
    'Move clients off delegation tokens and two-phase commits. Brokers need no ACLs',
  ],
  'acl-narrowed': [
    'warning',
    'The deny ACLs that protect configs also restrict some allow ACLs',
    'Import with --implied-configs, or make the overlapping ACLs more specific',
  ],
  'acl-overrides': [
    'warning',
    "Imported deny ACLs may restrict some of the destination's own ACLs",
    'Check that their users, including the mirror workers, can do without this access',
  ],
  'quota-unsupported': [
    'warning',
    'Quotas are skipped unless they are byte rates of users or client ids',
    'Limit requests and connections with `walrus quota set`',
  ],
  'quota-raised': [
    'warning',
    "Quotas below Walrus's minimum get that minimum",
    'Deny access instead if a quota was meant to block its user',
  ],
  'quota-kept': [
    'note',
    "The destination's lower quotas stay",
    'Raise them with `walrus quota set`',
  ],
  'acl-configs': [
    'note',
    'In Walrus, Describe and Alter include access to configs, so deny ACLs are added where Kafka gives none',
    'Import with --implied-configs to accept this access',
  ],
  'acl-anonymous': [
    'note',
    'Where an ACL allows *, a deny ACL is added for anonymous, which * includes before feature level 10',
    'If clients that do not authenticate need access, remove those ACLs, and allow anonymous',
  ],
  access: ['note', 'A mirror does not copy ACLs and quotas', 'Run `walrus mirror import-access`'],
  schemas: [
    'note',
    'These subjects are copied with their ids and references',
    "At the cutover, give their serializers the URL of Walrus's registry",
  ],
  'no-registry': [
    'note',
    'No schema registry of the source is named, so no schemas are copied',
    'If its records have schemas, give --from-registry URL',
  ],
  'schemas-stay': [
    'note',
    "Schemas stay in the source's registry, because the destination's is off",
    'To copy them, turn on the setting schemaRegistry',
  ],
  tiered: [
    'note',
    "The sizes of tiered topics leave out the source's object store",
    'Plan for their full size: all their records are copied',
  ],
  sampled: [
    'note',
    'Only one batch of each topic was read. Others may have an old format, or records from before max.message.bytes was lowered',
    'Watch `walrus mirror status` during the copy: it names any offset that cannot be copied',
  ],
  'no-limits': [
    'note',
    "The destination's own limits and free space were not checked",
    "Check again with access to a node's HTTP port and its admin token",
  ],
  'assumed-defaults': [
    'note',
    "Some of the destination's defaults could not be read, so the built-in ones were assumed",
    "Check again with access to a node's HTTP port and its admin token",
  ],
  'no-destination': [
    'note',
    'The destination was not checked',
    'Name it with --addr to check names, limits and space',
  ],
} as const satisfies Record<string, Kind>;

export type FindingCode = keyof typeof KINDS;

/** Collects one finding of each kind, with all its subjects. */
export class Findings {
  readonly #subjects = new Map<FindingCode, Set<string>>();

  add(code: FindingCode, subject?: string): void {
    const subjects = this.#subjects.get(code) ?? new Set();
    this.#subjects.set(code, subject === undefined ? subjects : subjects.add(subject));
  }

  /** Returns the most severe first. */
  list(): Finding[] {
    return (Object.keys(KINDS) as FindingCode[]).flatMap((code) => {
      const [severity, problem, remedy] = KINDS[code];
      const subjects = this.#subjects.get(code);
      return subjects === undefined
        ? []
        : [{ severity, code, problem, remedy, subjects: [...subjects].sort() }];
    });
  }
}
