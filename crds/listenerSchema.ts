/** `spec.listeners` of a WalrusCluster: how clients reach the nodes. */
import { Type } from '@sinclair/typebox';
import {
  annotations,
  cidr,
  described,
  hostTemplate,
  listOf,
  listenerName,
  object,
  oneOf,
} from './fields.ts';
import { keyed } from './statusSchema.ts';

const SERVICE_TYPES = ['ClusterIP', 'NodePort', 'LoadBalancer'] as const;
const EXTERNAL_MAX = 4;
const PORT = 9094;
/** Those of clients, nodes and HTTP. */
const USED_PORTS = [9091, 6001, 9191];
const SOURCE_RANGES_MAX = 32;

const nodePort = Type.Integer({ minimum: 1, maximum: 65535 });
const loadBalancerSourceRanges = Type.Optional(
  described(
    'The client addresses that the load balancers accept. Only for LoadBalancer. Default: all.',
    listOf(cidr(), SOURCE_RANGES_MAX),
  ),
);

const external = object(
  {
    name: described(
      'The name of the listener. Its Services are named CLUSTER-NAME and, for each node, CLUSTER-NAME-NODE.',
      listenerName(),
    ),
    type: described(
      'The type of its Services. NodePort: clients are told the host of each node. LoadBalancer: each node gets a load balancer. ClusterIP: for a gateway of yours in front of the Services, with advertisedHostTemplate.',
      oneOf(SERVICE_TYPES),
    ),
    port: described(
      'The port on which the nodes listen, and that of the Services. A change restarts the nodes.',
      Type.Integer({ minimum: 1024, maximum: 65535, default: PORT }),
    ),
    annotations: Type.Optional(
      described(
        'Annotations of the Services. In their values, {nodeId} stands for the number of the node, and for bootstrap in the Service that leads to any node.',
        annotations(),
      ),
    ),
    advertisedHostTemplate: Type.Optional(
      described(
        'The host that clients are told for each node, such as node-{nodeId}.example.com. You make these names in DNS. Default: the address of the host, or of the load balancer.',
        hostTemplate(),
      ),
    ),
    bootstrapNodePort: Type.Optional(
      described(
        'The NodePort of the Service that leads to any node. Default: Kubernetes chooses one.',
        nodePort,
      ),
    ),
    firstNodePort: Type.Optional(
      described(
        'The NodePort of node 1. Node 2 gets the next port, and so on: leave a gap for future nodes. Default: Kubernetes chooses them.',
        nodePort,
      ),
    ),
    loadBalancerSourceRanges,
  },
  [
    {
      rule: "self.type != 'ClusterIP' || !(has(self.bootstrapNodePort) || has(self.firstNodePort))",
      message: 'bootstrapNodePort and firstNodePort need the type NodePort or LoadBalancer',
    },
    {
      rule: "self.type == 'LoadBalancer' || !has(self.loadBalancerSourceRanges)",
      message: 'loadBalancerSourceRanges needs the type LoadBalancer',
    },
    {
      rule: "self.name != 'admin' && self.name != 'nodes'",
      message: 'name cannot be admin or nodes: other Services of the cluster have these names',
    },
    {
      rule: USED_PORTS.map((port) => `self.port != ${port}`).join(' && '),
      message: `port cannot be ${USED_PORTS.join(', ')}: nodes use these already`,
    },
    {
      rule: "self.type == 'NodePort' || !has(self.advertisedHostTemplate) || self.advertisedHostTemplate.contains('{nodeId}')",
      message: 'advertisedHostTemplate needs {nodeId}, because all nodes have the same port',
    },
  ],
);

export const listeners = object(
  {
    client: Type.Optional(
      described(
        'The Service of the client port.',
        object(
          {
            serviceType: described('The type of the Service.', oneOf(SERVICE_TYPES, 'ClusterIP')),
            annotations: Type.Optional(
              described(
                "Annotations of the Service, for example to configure your cloud's load balancer.",
                annotations(),
              ),
            ),
            nodePort: Type.Optional(
              described('The NodePort of the Service. Default: Kubernetes chooses one.', nodePort),
            ),
            loadBalancerSourceRanges,
          },
          [
            {
              rule: "self.serviceType != 'ClusterIP' || !has(self.nodePort)",
              message: 'nodePort needs the serviceType NodePort or LoadBalancer',
            },
            {
              rule: "self.serviceType == 'LoadBalancer' || !has(self.loadBalancerSourceRanges)",
              message: 'loadBalancerSourceRanges needs the serviceType LoadBalancer',
            },
          ],
        ),
      ),
    ),
    external: Type.Optional(
      described(
        'Further listeners, for clients outside of Kubernetes: each node gets a Service of its own, and clients are told its address. TLS and access rules are the same as on the client port. A new listener restarts the nodes, and an address that changes does not.',
        keyed(external, 'name', EXTERNAL_MAX),
      ),
    ),
  },
  [
    {
      rule: '!has(self.external) || self.external.all(one, self.external.exists_one(other, other.port == one.port))',
      message: 'each listener needs a port of its own',
    },
  ],
);
