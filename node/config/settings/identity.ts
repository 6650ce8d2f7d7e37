/** Settings for a node's identity, its failure domains and how it finds its cluster. */
import { addresses, integer, text, toggle } from '../kinds.ts';

const FILE = { pattern: /^[^\0]+$/, range: 'a path' };

export const IDENTITY = {
  nodeId: integer({
    default: 1,
    min: 1,
    max: 65535,
    description: 'The unique, permanent id of this node in its cluster.',
  }),
  dataDir: text({
    default: './data',
    ...FILE,
    description: 'The data directory, created if missing. Only one process can use it at a time.',
  }),
  clusterId: text({
    default: '',
    pattern: /^(?:[0-9a-f]{32})?$/,
    range: '32 hex digits, or empty',
    description:
      'The cluster that this node belongs to; data of any other is rejected. Empty: taken from ' +
      'the data directory or the joined cluster, or random for a new cluster. With `join`, an ' +
      'empty data directory is formatted for this cluster immediately (docs/reference/admin-api.md).',
  }),
  zone: text({
    default: '',
    pattern: /^[\w.:/-]{0,128}$/,
    range: 'up to 128 letters, digits and . _ - : /',
    description:
      'The rack or availability zone of this node, like `broker.rack` in Kafka. Replicas and ' +
      'metadata voters are spread over zones.',
  }),
  host: text({
    default: '',
    pattern: /^[\w.:/-]{0,253}$/,
    range: 'up to 253 letters, digits and . _ - : /',
    description:
      'A label for the machine, not a listen address. Replicas and metadata voters are placed ' +
      'on different hosts. Empty: `K8S_NODE_NAME`, or else the host of the advertised peer ' +
      'address.',
  }),
  seeds: addresses({
    default: [],
    description:
      "The peer addresses of a cluster's first nodes, the same on every node. A node with an " +
      'empty data directory joins their cluster. The seed with the lowest `nodeId` creates one ' +
      'only if all seeds run and have empty data directories, so the setting is safe to keep.',
  }),
  join: addresses({
    default: [],
    description:
      'Peer addresses that a node with an empty data directory tries in turn until it has ' +
      'joined their cluster. Without `join` and `seeds`, it creates a cluster. With ' +
      '`clusterId`, all nodes can share one list that includes themselves, and wait until one ' +
      'is told to create the cluster (docs/reference/admin-api.md).',
  }),
  initialPeers: addresses({
    default: [],
    flag: 'initial-peer',
    description:
      'Peer addresses of nodes that start together with the one that creates the cluster; each ' +
      'joins on its own. A node with `join` also looks for the cluster there.',
  }),
  replaceDisk: toggle({
    default: false,
    description:
      'Lets the node rejoin under its old id with an empty data directory, and marks its ' +
      'previous disk as permanently lost. Needs `seeds` or `join`. Remove it once the node is ' +
      'ready.',
  }),
};
