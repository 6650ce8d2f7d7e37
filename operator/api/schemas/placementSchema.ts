/** `spec.placement`: where the pods run. */
import { Type } from '@sinclair/typebox';
import { asKubernetesHasIt, described, labelKey, labels, listOf, object, oneOf } from './fields.ts';

const toleration = object({
  key: Type.Optional(
    described(
      'The key of the taint. Without a key, operator Exists matches every taint.',
      Type.String({ maxLength: 316 }),
    ),
  ),
  operator: Type.Optional(
    described(
      'Equal matches a taint with this value, Exists a taint with any value. Default: Equal.',
      oneOf(['Exists', 'Equal']),
    ),
  ),
  value: Type.Optional(
    described('The value of the taint, for operator Equal.', Type.String({ maxLength: 63 })),
  ),
  effect: Type.Optional(
    described(
      'The effect of the taint. Default: any effect.',
      oneOf(['NoSchedule', 'PreferNoSchedule', 'NoExecute']),
    ),
  ),
  tolerationSeconds: Type.Optional(
    described(
      'How long a pod stays on a host that gets a taint with effect NoExecute. Default: indefinitely.',
      Type.Integer({ minimum: 0 }),
    ),
  ),
});

export const placement = object({
  topologyKey: described(
    'The label of hosts (Kubernetes nodes) whose values are failure domains, such as zones. Pods and the replicas of each segment are spread over them where capacity allows.',
    labelKey('topology.kubernetes.io/zone'),
  ),
  nodeSelector: Type.Optional(
    described('The pods run only on hosts (Kubernetes nodes) with these labels.', labels()),
  ),
  tolerations: Type.Optional(
    described('The taints that the pods tolerate.', listOf(toleration, 16)),
  ),
  affinity: Type.Optional(
    described(
      'Additional pod affinity rules. Nodes of a cluster still never share a host unless nodesPerHost or allowSharedHosts allows it.',
      asKubernetesHasIt(),
    ),
  ),
  nodesPerHost: Type.Optional(
    described(
      'The most nodes on one host. A node uses one to four cores, so set this to use large hosts, and set replicas to this number times the number of hosts. The nodes of a host are restarted, drained and replaced together. It takes precedence over allowSharedHosts.',
      Type.Integer({ minimum: 1, maximum: 33 }),
    ),
  ),
  allowSharedHosts: described(
    'Lets several nodes run on one host, as kind and minikube require. The pods are spread over hosts where possible, and replicas and metadata voters are placed on different hosts. The cluster survives the loss of a host if its pods run on at least three.',
    Type.Boolean({ default: false }),
  ),
});
