/**
 * All commands, in the order of the help. A command's file is loaded when the command runs or its
 * help is shown, so that each start loads only what it needs.
 */
import { entriesOf } from './command.ts';
import type { CommandEntry } from './command.ts';
import type * as kubeCommands from './commands/kube.ts';

function kube(
  name: keyof typeof kubeCommands,
  summary: string,
): Pick<CommandEntry, 'summary' | 'load'> {
  return { summary, load: async () => (await import('./commands/kube.ts'))[name] };
}

export const COMMANDS: readonly CommandEntry[] = entriesOf({
  'Run Walrus': {
    dev: {
      summary: 'Runs a local development cluster, or a command against a throwaway one.',
      load: async () => (await import('./commands/dev.ts')).dev,
    },
    'dev wait': {
      summary: 'Waits until `dev --container` is ready: the health check of its container.',
      load: async () => (await import('./commands/devWait.ts')).devWait,
    },
    node: {
      summary: 'Runs one node in this process.',
      load: async () => (await import('./commands/node.ts')).node,
    },
  },
  Topics: {
    'topic create': {
      summary: 'Creates a topic.',
      load: async () => (await import('./commands/topic.ts')).topicCreate,
    },
    'topic list': {
      summary: 'Lists the topics with their sizes.',
      load: async () => (await import('./commands/topic.ts')).topicList,
    },
    'topic describe': {
      summary: "Shows a topic's configs, partitions and segments.",
      load: async () => (await import('./commands/topic.ts')).topicDescribe,
    },
    'topic consumers': {
      summary: 'Lists the groups and queues that read a topic.',
      load: async () => (await import('./commands/clients.ts')).topicConsumers,
    },
    'topic alter': {
      summary: "Changes a topic's configs or adds partitions.",
      load: async () => (await import('./commands/topicAlter.ts')).topicAlter,
    },
    'topic delete': {
      summary: 'Deletes a topic with all its records.',
      load: async () => (await import('./commands/topic.ts')).topicDelete,
    },
    'topic restore': {
      summary: 'Brings a deleted topic back from the backup.',
      load: async () => (await import('./commands/topicRestore.ts')).topicRestore,
    },
    'topic release-retention': {
      summary: 'Resumes the retention that a restore has held.',
      load: async () => (await import('./commands/topicRestore.ts')).topicReleaseRetention,
    },
    'topic delete-records': {
      summary: 'Deletes the oldest records of a topic.',
      load: async () => (await import('./commands/topicDeleteRecords.ts')).topicDeleteRecords,
    },
  },
  'Produce and consume': {
    produce: {
      summary: 'Sends each line of standard input or of files as a record.',
      load: async () => (await import('./commands/produce.ts')).produce,
    },
    consume: {
      summary: 'Writes the records of a topic to standard output.',
      load: async () => (await import('./commands/consume.ts')).consume,
    },
  },
  Schemas: {
    'schema list': {
      summary: 'Lists the subjects of the schema registry, or the versions of one.',
      load: async () => (await import('./commands/schema.ts')).schemaList,
    },
    'schema show': {
      summary: 'Prints a schema.',
      load: async () => (await import('./commands/schema.ts')).schemaShow,
    },
    'schema register': {
      summary: 'Registers a schema file as a version of a subject.',
      load: async () => (await import('./commands/schema.ts')).schemaRegister,
    },
    'schema check': {
      summary: 'Checks whether a schema file is compatible with a subject.',
      load: async () => (await import('./commands/schemaCheck.ts')).schemaCheck,
    },
    'schema config': {
      summary: 'Shows or sets a compatibility level.',
      load: async () => (await import('./commands/schema.ts')).schemaConfig,
    },
    'schema delete': {
      summary: 'Deletes a subject, or one of its versions.',
      load: async () => (await import('./commands/schemaDelete.ts')).schemaDelete,
    },
    'schema import': {
      summary: 'Copies another schema registry, with its ids.',
      load: async () => (await import('./commands/schemaImport.ts')).schemaImport,
    },
  },
  'Consumer groups': {
    'group list': {
      summary: 'Lists the groups that have members or committed offsets.',
      load: async () => (await import('./commands/group.ts')).groupList,
    },
    'group describe': {
      summary: "Shows a group's committed offsets, lag and members.",
      load: async () => (await import('./commands/group.ts')).groupDescribe,
    },
    'group reset-offsets': {
      summary: "Resets a group's committed offsets.",
      load: async () => (await import('./commands/group.ts')).groupReset,
    },
    'group set-offsets': {
      summary: "Sets a group's committed offsets for one topic.",
      load: async () => (await import('./commands/group.ts')).groupSet,
    },
    'group delete': {
      summary: 'Deletes a group and its committed offsets.',
      load: async () => (await import('./commands/group.ts')).groupDelete,
    },
  },
  Queues: {
    'queue list': {
      summary: 'Lists the queues, which Kafka calls share groups.',
      load: async () => (await import('./commands/queue.ts')).queueList,
    },
    'queue describe': {
      summary: "Shows a queue's backlog and configs.",
      load: async () => (await import('./commands/queue.ts')).queueDescribe,
    },
    'queue alter': {
      summary: "Sets a queue's mode, retries, delay and dead-letter topic.",
      load: async () => (await import('./commands/queue.ts')).queueAlter,
    },
    'queue jobs': {
      summary: 'Lists running, retrying or scheduled jobs.',
      load: async () => (await import('./commands/queueJobs.ts')).queueJobs,
    },
    'queue pause': {
      summary: 'Stops handing jobs to workers.',
      load: async () => (await import('./commands/queueJobs.ts')).queuePause,
    },
    'queue resume': {
      summary: 'Ends a pause.',
      load: async () => (await import('./commands/queueJobs.ts')).queueResume,
    },
    'queue fail': {
      summary: 'Fails one job without further attempts.',
      load: async () => (await import('./commands/queueJobs.ts')).queueFail,
    },
    'queue failed': {
      summary: 'Lists the failed records of a queue without a dead-letter topic.',
      load: async () => (await import('./commands/queueFailed.ts')).queueFailed,
    },
    'queue letters': {
      summary: "Lists a queue's dead letters that wait for a redrive.",
      load: async () => (await import('./commands/queueFailed.ts')).queueLetters,
    },
    'queue discard': {
      summary: "Gives up a queue's failed records or dead letters.",
      load: async () => (await import('./commands/queueFailed.ts')).queueDiscard,
    },
    'queue redrive': {
      summary: "Delivers a queue's failed records to it again.",
      load: async () => (await import('./commands/queueFailed.ts')).queueRedrive,
    },
    'queue reset': {
      summary: 'Purges a queue, or delivers its records again.',
      load: async () => (await import('./commands/queue.ts')).queueReset,
    },
    'queue delete': {
      summary: "Deletes a queue's progress and configs.",
      load: async () => (await import('./commands/queue.ts')).queueDelete,
    },
  },
  Transactions: {
    'transaction list': {
      summary: 'Lists the unfinished transactions, oldest first.',
      load: async () => (await import('./commands/transaction.ts')).transactionList,
    },
    'transaction describe': {
      summary: 'Shows a transactional id and its latest transaction.',
      load: async () => (await import('./commands/transaction.ts')).transactionDescribe,
    },
    'transaction abort': {
      summary: 'Aborts the open transaction of a transactional id.',
      load: async () => (await import('./commands/transaction.ts')).transactionAbort,
    },
  },
  'Users, ACLs and quotas': {
    'user create': {
      summary: 'Creates a user with a password.',
      load: async () => (await import('./commands/user.ts')).userCreate,
    },
    'user password': {
      summary: 'Changes the password of a user.',
      load: async () => (await import('./commands/user.ts')).userPassword,
    },
    'user delete': {
      summary: 'Deletes a user.',
      load: async () => (await import('./commands/user.ts')).userDelete,
    },
    'user list': {
      summary: 'Lists the users.',
      load: async () => (await import('./commands/user.ts')).userList,
    },
    'acl allow': {
      summary: 'Adds ACLs that allow operations.',
      load: async () => (await import('./commands/acl.ts')).aclAllow,
    },
    'acl deny': {
      summary: 'Adds ACLs that deny operations.',
      load: async () => (await import('./commands/acl.ts')).aclDeny,
    },
    'acl remove': {
      summary: "Removes a user's ACLs.",
      load: async () => (await import('./commands/acl.ts')).aclRemove,
    },
    'acl list': {
      summary: 'Lists the ACLs.',
      load: async () => (await import('./commands/acl.ts')).aclList,
    },
    'quota set': {
      summary: "Sets a user's throughput, request and connection quotas.",
      load: async () => (await import('./commands/user.ts')).quotaSet,
    },
    'quota list': {
      summary: 'Lists the quotas.',
      load: async () => (await import('./commands/user.ts')).quotaList,
    },
    'storage-quota set': {
      summary: 'Limits the disk space of the topics with a prefix.',
      load: async () => (await import('./commands/storageQuota.ts')).storageQuotaSet,
    },
    'storage-quota list': {
      summary: 'Lists the storage quotas with their usage.',
      load: async () => (await import('./commands/storageQuota.ts')).storageQuotaList,
    },
    'storage-quota remove': {
      summary: 'Removes the storage quota of a prefix.',
      load: async () => (await import('./commands/storageQuota.ts')).storageQuotaRemove,
    },
  },
  Mirroring: {
    'mirror check': {
      summary: 'Lists what a mirror would copy from a Kafka cluster, and every obstacle.',
      load: async () => (await import('./commands/mirrorCheck.ts')).mirrorCheck,
    },
    'mirror import-access': {
      summary: "Imports a Kafka cluster's ACLs and quotas.",
      load: async () => (await import('./commands/mirrorImportAccess.ts')).mirrorImportAccess,
    },
    'mirror run': {
      summary: 'Copies topics and group offsets from Kafka or Walrus, with the same offsets.',
      load: async () => (await import('./commands/mirrorRun.ts')).mirrorRun,
    },
    'mirror status': {
      summary: 'Shows the state and lag of mirrored topics.',
      load: async () => (await import('./commands/mirrorStatus.ts')).mirrorStatus,
    },
    'mirror verify': {
      summary: 'Compares the records and offsets of mirrored topics with their source.',
      load: async () => (await import('./commands/mirrorVerify.ts')).mirrorVerify,
    },
    'mirror promote': {
      summary: 'Makes mirrored topics writable, once nothing is missing.',
      load: async () => (await import('./commands/mirrorPromote.ts')).mirrorPromote,
    },
    'mirror failover': {
      summary: 'Makes mirrored topics writable without their source.',
      load: async () => (await import('./commands/mirrorFailover.ts')).mirrorFailover,
    },
    'mirror recopy': {
      summary: 'Lets workers copy topics again that were deleted after their cutover.',
      load: async () => (await import('./commands/mirrorRecopy.ts')).mirrorRecopy,
    },
  },
  'Cluster operations': {
    'cluster status': {
      summary: 'Shows the nodes, their disks and the metadata quorum.',
      load: async () => (await import('./commands/cluster.ts')).clusterStatus,
    },
    'cluster can-restart': {
      summary: 'Checks whether a node can be restarted safely.',
      load: async () => (await import('./commands/cluster.ts')).clusterCanRestart,
    },
    'cluster upgrade': {
      summary: 'Shows or finalizes a rolling upgrade.',
      load: async () => (await import('./commands/clusterUpgrade.ts')).clusterUpgrade,
    },
    'cluster set-voters': {
      summary: 'Sets the number of metadata voters.',
      load: async () => (await import('./commands/cluster.ts')).clusterSetVoters,
    },
    'cluster transfer-leadership': {
      summary: 'Makes another node the metadata leader.',
      load: async () => (await import('./commands/cluster.ts')).clusterTransferLeadership,
    },
    'cluster clients': {
      summary: 'Lists the connected clients of all nodes.',
      load: async () => (await import('./commands/clients.ts')).clusterClients,
    },
    'node list': {
      summary: 'Lists the nodes with their disk usage, replica counts and load.',
      load: async () => (await import('./commands/nodes.ts')).nodeList,
    },
    'node decommission': {
      summary: 'Moves all replicas off a node and removes it from the cluster.',
      load: async () => (await import('./commands/nodes.ts')).nodeDecommission,
    },
    'node cancel-decommission': {
      summary: 'Cancels the decommission of a node.',
      load: async () => (await import('./commands/nodes.ts')).nodeCancelDecommission,
    },
    drain: {
      summary: 'Moves leadership off a node before you stop it.',
      load: async () => (await import('./commands/drain.ts')).drain,
    },
  },
  'Troubleshooting and recovery': {
    doctor: {
      summary: 'Diagnoses cluster problems and suggests fixes.',
      load: async () => (await import('./commands/doctor.ts')).doctor,
    },
    top: {
      summary: 'Lists the heaviest clients of each node.',
      load: async () => (await import('./commands/clients.ts')).top,
    },
    verify: {
      summary: 'Checks the replicas and objects of sealed segments for damage.',
      load: async () => (await import('./commands/verify.ts')).verify,
    },
    'segment list': {
      summary: 'Lists segments and their replicas.',
      load: async () => (await import('./commands/segment.ts')).segmentList,
    },
    'segment seal': {
      summary: 'Force-seals a segment to unblock its partition. May lose records.',
      load: async () => (await import('./commands/segment.ts')).segmentSeal,
    },
    'cluster mark-disk-lost': {
      summary: 'Marks a disk as permanently lost, so that its replicas are rebuilt.',
      load: async () => (await import('./commands/cluster.ts')).clusterMarkDiskLost,
    },
    'cluster accept-loss': {
      summary: 'Lists records whose replicas are all lost, and lets consumers skip them.',
      load: async () => (await import('./commands/clusterAcceptLoss.ts')).clusterAcceptLoss,
    },
    'cluster backup': {
      summary: 'Uploads everything acknowledged so far to the object store.',
      load: async () => (await import('./commands/clusterBackup.ts')).clusterBackup,
    },
    'cluster restore': {
      summary: 'Starts a new cluster from a backup in an object store.',
      load: async () => (await import('./commands/clusterRestore.ts')).clusterRestore,
    },
    'cluster claim-store': {
      summary: 'Makes this cluster the owner of a store that a copy has used too.',
      load: async () => (await import('./commands/storeOwner.ts')).clusterClaimStore,
    },
    'cluster adopt': {
      summary: "Lets a restored cluster delete the original's expired objects.",
      load: async () => (await import('./commands/storeOwner.ts')).clusterAdopt,
    },
    'cluster recover': {
      summary: 'Recovers from a lost metadata quorum. The other surviving disks join this one.',
      load: async () => (await import('./commands/clusterRecover.ts')).clusterRecover,
    },
    dump: {
      summary: "Exports the records on a stopped node's disk.",
      load: async () => (await import('./commands/dump.ts')).dump,
    },
  },
  Kubernetes: {
    operator: {
      summary: 'Runs the Kubernetes operator.',
      load: async () => (await import('./commands/operator.ts')).operator,
    },
    'kube status': kube(
      'kubeStatus',
      "Shows a WalrusCluster's status and what the operator is waiting for.",
    ),
    'kube console': kube('kubeConsole', 'Opens the web console through a port-forward.'),
    'kube proxy': kube('kubeProxy', 'Lets Kafka clients on this machine reach a WalrusCluster.'),
    'kube backup': kube('kubeBackup', 'Backs a WalrusCluster up to its bucket now.'),
    'kube bundle': kube('kubeBundle', 'Collects logs, events and objects into a support bundle.'),
  },
  Benchmarks: {
    'bench produce': {
      summary: 'Measures write throughput.',
      load: async () => (await import('./commands/bench.ts')).benchProduce,
    },
    'bench consume': {
      summary: 'Measures read throughput.',
      load: async () => (await import('./commands/bench.ts')).benchConsume,
    },
    'bench latency': {
      summary: 'Measures acknowledgement latency.',
      load: async () => (await import('./commands/bench.ts')).benchLatency,
    },
  },
  'Text protocol': {
    register: {
      summary: 'Creates a topic if it does not exist.',
      load: async () => (await import('./commands/text.ts')).register,
    },
    put: {
      summary: 'Appends one record.',
      load: async () => (await import('./commands/text.ts')).put,
    },
    get: {
      summary: "Reads the next record of the topic's shared cursor.",
      load: async () => (await import('./commands/text.ts')).get,
    },
    state: {
      summary: 'Shows the segments of a topic.',
      load: async () => (await import('./commands/text.ts')).state,
    },
    metrics: {
      summary: "Shows a node's view of the metadata group.",
      load: async () => (await import('./commands/text.ts')).metrics,
    },
  },
  Contexts: {
    'context set': {
      summary: "Saves a cluster's addresses and credentials files under a name.",
      load: async () => (await import('./commands/context.ts')).contextSet,
    },
    'context use': {
      summary: 'Makes a context the current one.',
      load: async () => (await import('./commands/context.ts')).contextUse,
    },
    'context list': {
      summary: 'Lists the contexts.',
      load: async () => (await import('./commands/context.ts')).contextList,
    },
    'context delete': {
      summary: 'Deletes a context.',
      load: async () => (await import('./commands/context.ts')).contextDelete,
    },
  },
  Manual: {
    docs: {
      summary: 'Prints a page or a section of the manual.',
      load: async () => (await import('./commands/docs.ts')).docs,
    },
  },
  Shell: {
    repl: {
      summary: 'Starts an interactive prompt with history and completion.',
      load: async () => (await import('./commands/repl.ts')).repl,
    },
    completion: {
      summary: 'Prints a shell completion script.',
      load: async () => (await import('./commands/completion.ts')).completion,
    },
  },
});
