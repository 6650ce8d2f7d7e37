/** `walrus kube ...`, also as `kubectl walrus ...`. */
import type { ArgumentSpec, CommandBody, FlagSpec, Given } from '../command.ts';
import { textOf } from '../command.ts';

const NAMESPACE: FlagSpec = {
  kind: 'text',
  short: 'n',
  value: 'NAMESPACE',
  description: 'The namespace of the WalrusCluster.',
  default: 'from the current kubeconfig context',
};
const ACCESS =
  'Uses your kubeconfig and permissions. A global install also provides the kubectl plugin: `kubectl walrus status`.';
const NAME: ArgumentSpec = {
  name: 'NAME',
  description: 'the WalrusCluster; optional if there is only one',
  isOptional: true,
};

export const kubeStatus: CommandBody = {
  args: [NAME],
  flags: { namespace: NAMESPACE },
  notes: [ACCESS],
  async run(context) {
    // Only these commands need the Kubernetes client.
    const inspect = await import('../../operator/inspect/main.ts');
    const asked = { name: context.args[0] ?? null, namespace: namespaceOf(context) };
    const { value, lines } = await inspect.kubeStatus(asked);
    context.output.result(value, lines);
    return undefined;
  },
};

export const kubeBundle: CommandBody = {
  args: [
    {
      name: 'FILE',
      description:
        'output file or directory, default walrus-NAME-TIME.tar.gz; or the name of one of several WalrusClusters',
      isOptional: true,
    },
  ],
  flags: {
    namespace: NAMESPACE,
    name: {
      kind: 'text',
      value: 'NAME',
      description: 'The WalrusCluster.',
      default: 'the only one in the namespace',
    },
  },
  notes: [
    "Contains the cluster's status, events, objects and metrics, and node and operator logs, but no Secrets. Recognizable passwords and tokens in variables, arguments, addresses and logs become REDACTED; review the files before sharing them. `left-out.txt` lists what could not be read.",
    ACCESS,
  ],
  async run(context) {
    const inspect = await import('../../operator/inspect/main.ts');
    const asked = { name: textOf(context, 'name') ?? null, namespace: namespaceOf(context) };
    const written = await inspect.kubeBundle(asked, context.args[0] ?? null);
    context.output.result(written, `${written.file}: ${written.fileCount} files`);
    return undefined;
  },
};

function namespaceOf(given: Given): string | null {
  return textOf(given, 'namespace') ?? null;
}
