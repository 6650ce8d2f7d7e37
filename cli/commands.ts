/**
 * All commands, in the order of the help. A command's file is loaded when the command runs or its
 * help is shown, so that each start loads only what it needs.
 */
import type { CommandEntry } from './command.ts';

export const COMMANDS: readonly CommandEntry[] = [
  {
    name: 'dev',
    summary: 'Runs a cluster of nodes on this machine and restarts those that die.',
    load: async () => (await import('./commands/dev.ts')).dev,
  },
  {
    name: 'node',
    summary: 'Runs one node in this process.',
    load: async () => (await import('./commands/node.ts')).node,
  },
  {
    name: 'node list',
    summary: 'Lists the nodes with their disks and copies.',
    load: async () => (await import('./commands/nodes.ts')).nodeList,
  },
  {
    name: 'node decommission',
    summary: 'Moves everything from a node to the others, and removes it from the cluster.',
    load: async () => (await import('./commands/nodes.ts')).nodeDecommission,
  },
  {
    name: 'node cancel-decommission',
    summary: 'Cancels the decommission of a node.',
    load: async () => (await import('./commands/nodes.ts')).nodeCancelDecommission,
  },
  {
    name: 'drain',
    summary: 'Moves leadership from a node to other nodes, before you stop it.',
    load: async () => (await import('./commands/drain.ts')).drain,
  },
  {
    name: 'operator',
    summary: 'Runs the Kubernetes operator, which manages WalrusClusters.',
    load: async () => (await import('./commands/operator.ts')).operator,
  },
  {
    name: 'kube status',
    summary: 'Shows the status of a cluster on Kubernetes, and what the operator is waiting for.',
    load: async () => (await import('./commands/kube.ts')).kubeStatus,
  },
  {
    name: 'kube bundle',
    summary: 'Gathers logs, events and objects of a cluster on Kubernetes into one archive.',
    load: async () => (await import('./commands/kube.ts')).kubeBundle,
  },
  {
    name: 'topic create',
    summary: 'Creates a topic.',
    load: async () => (await import('./commands/topic.ts')).topicCreate,
  },
  {
    name: 'topic list',
    summary: 'Lists the topics with their sizes.',
    load: async () => (await import('./commands/topic.ts')).topicList,
  },
  {
    name: 'topic describe',
    summary: 'Shows a topic: its settings, and the segments of its partitions.',
    load: async () => (await import('./commands/topic.ts')).topicDescribe,
  },
  {
    name: 'topic alter',
    summary: 'Changes the settings of a topic, or gives it more partitions.',
    load: async () => (await import('./commands/topicAlter.ts')).topicAlter,
  },
  {
    name: 'topic delete',
    summary: 'Deletes a topic with all its records.',
    load: async () => (await import('./commands/topic.ts')).topicDelete,
  },
  {
    name: 'topic delete-records',
    summary: 'Deletes the oldest records of a topic.',
    load: async () => (await import('./commands/topic.ts')).topicDeleteRecords,
  },
  {
    name: 'produce',
    summary: 'Sends the lines of standard input or of files to a topic, one record each.',
    load: async () => (await import('./commands/produce.ts')).produce,
  },
  {
    name: 'consume',
    summary: 'Writes the records of a topic to standard output.',
    load: async () => (await import('./commands/consume.ts')).consume,
  },
  {
    name: 'group list',
    summary: 'Lists the consumer groups that have saved positions.',
    load: async () => (await import('./commands/group.ts')).groupList,
  },
  {
    name: 'group describe',
    summary: 'Shows the positions of a group and its lag.',
    load: async () => (await import('./commands/group.ts')).groupDescribe,
  },
  {
    name: 'group set',
    summary: 'Sets the positions of a group in one topic.',
    load: async () => (await import('./commands/group.ts')).groupSet,
  },
  {
    name: 'group reset',
    summary: 'Sets the positions of a group in all its topics.',
    load: async () => (await import('./commands/group.ts')).groupReset,
  },
  {
    name: 'group delete',
    summary: 'Deletes a group with its positions.',
    load: async () => (await import('./commands/group.ts')).groupDelete,
  },
  {
    name: 'user create',
    summary: 'Creates a user, who signs in with a password.',
    load: async () => (await import('./commands/user.ts')).userCreate,
  },
  {
    name: 'user password',
    summary: 'Changes the password of a user.',
    load: async () => (await import('./commands/user.ts')).userPassword,
  },
  {
    name: 'user delete',
    summary: 'Deletes a user.',
    load: async () => (await import('./commands/user.ts')).userDelete,
  },
  {
    name: 'user list',
    summary: 'Lists the users.',
    load: async () => (await import('./commands/user.ts')).userList,
  },
  {
    name: 'user limit',
    summary: 'Limits the throughput, request rate and connections of a user on each node.',
    load: async () => (await import('./commands/user.ts')).userLimit,
  },
  {
    name: 'user limits',
    summary: 'Lists the limits of users.',
    load: async () => (await import('./commands/user.ts')).userLimits,
  },
  {
    name: 'acl allow',
    summary: 'Adds a rule that allows a user an operation.',
    load: async () => (await import('./commands/acl.ts')).aclAllow,
  },
  {
    name: 'acl deny',
    summary: 'Adds a rule that denies a user an operation, even if other rules allow it.',
    load: async () => (await import('./commands/acl.ts')).aclDeny,
  },
  {
    name: 'acl remove',
    summary: 'Removes access rules of a user.',
    load: async () => (await import('./commands/acl.ts')).aclRemove,
  },
  {
    name: 'acl list',
    summary: 'Lists the access rules.',
    load: async () => (await import('./commands/acl.ts')).aclList,
  },
  {
    name: 'cluster status',
    summary: 'Shows the nodes, their disks and the metadata group.',
    load: async () => (await import('./commands/cluster.ts')).clusterStatus,
  },
  {
    name: 'cluster can-restart',
    summary: 'Tells whether you can restart a node now without stopping the cluster.',
    load: async () => (await import('./commands/cluster.ts')).clusterCanRestart,
  },
  {
    name: 'cluster mark-disk-lost',
    summary:
      'Marks a disk as lost for good, so that its segments are recovered and copied elsewhere.',
    load: async () => (await import('./commands/cluster.ts')).clusterMarkDiskLost,
  },
  {
    name: 'cluster recover',
    summary: 'Recovers a cluster that has lost its metadata quorum from one surviving disk.',
    load: async () => (await import('./commands/clusterRecover.ts')).clusterRecover,
  },
  {
    name: 'cluster transfer-leadership',
    summary: 'Makes another node the metadata leader.',
    load: async () => (await import('./commands/cluster.ts')).clusterTransferLeadership,
  },
  {
    name: 'cluster upgrade',
    summary: 'Shows the progress of a rolling upgrade, or makes it final.',
    load: async () => (await import('./commands/clusterUpgrade.ts')).clusterUpgrade,
  },
  {
    name: 'cluster set-voters',
    summary: 'Sets how many nodes vote on the metadata.',
    load: async () => (await import('./commands/cluster.ts')).clusterSetVoters,
  },
  {
    name: 'segment list',
    summary: 'Lists the segments of topics and the nodes that hold them.',
    load: async () => (await import('./commands/segment.ts')).segmentList,
  },
  {
    name: 'segment seal',
    summary:
      'Seals a segment where its reachable copies end, so that its partition accepts writes again. Later records are lost.',
    load: async () => (await import('./commands/segment.ts')).segmentSeal,
  },
  {
    name: 'doctor',
    summary: 'Diagnoses problems in the cluster, and suggests what to do next.',
    load: async () => (await import('./commands/doctor.ts')).doctor,
  },
  {
    name: 'dump',
    summary: 'Exports the records on the disk of a stopped node, without changing it.',
    load: async () => (await import('./commands/dump.ts')).dump,
  },
  {
    name: 'verify',
    summary:
      'Reads all copies of topics from the disks again, and compares them with the metadata.',
    load: async () => (await import('./commands/verify.ts')).verify,
  },
  {
    name: 'bench produce',
    summary: 'Measures how fast the cluster stores records.',
    load: async () => (await import('./commands/bench.ts')).benchProduce,
  },
  {
    name: 'bench consume',
    summary: 'Measures how fast a topic is read.',
    load: async () => (await import('./commands/bench.ts')).benchConsume,
  },
  {
    name: 'bench latency',
    summary: 'Measures how long the cluster takes to acknowledge a record.',
    load: async () => (await import('./commands/bench.ts')).benchLatency,
  },
  {
    name: 'register',
    summary: 'Creates a topic if it does not exist.',
    load: async () => (await import('./commands/text.ts')).register,
  },
  {
    name: 'put',
    summary: 'Appends one record.',
    load: async () => (await import('./commands/text.ts')).put,
  },
  {
    name: 'get',
    summary: "Reads the next record of the topic's shared cursor.",
    load: async () => (await import('./commands/text.ts')).get,
  },
  {
    name: 'state',
    summary: 'Shows the segments of a topic.',
    load: async () => (await import('./commands/text.ts')).state,
  },
  {
    name: 'metrics',
    summary: "Shows a node's view of the metadata group.",
    load: async () => (await import('./commands/text.ts')).metrics,
  },
  {
    name: 'repl',
    summary: 'Runs commands line by line, with history and completion.',
    load: async () => (await import('./commands/repl.ts')).repl,
  },
  {
    name: 'completion',
    summary: 'Prints a script that lets your shell complete walrus commands.',
    load: async () => (await import('./commands/completion.ts')).completion,
  },
];
