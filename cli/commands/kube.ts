/** `walrus kube ...`, also as `kubectl walrus ...`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { messageOf } from '../../base/errors.ts';
import { decodeTextLeniently } from '../../base/text/encoding.ts';
import { readUserText } from '../../client/io/userText.ts';
import type { Asked } from '../../operator/inspect/main.ts';
import type { ArgumentSpec, CommandBody, FlagSpec, Given } from '../command.ts';
import { integerOf, isGiven, textOf } from '../command.ts';
import { podTunnels } from '../podTunnels.ts';
import { openBrowser, portForward } from '../portForward.ts';
import { PrivateFiles } from '../privateFiles.ts';
import { EXIT } from '../output/output.ts';

const PROXY_PORT = 9092;
const NAMESPACE: FlagSpec = {
  kind: 'text',
  short: 'n',
  value: 'NAMESPACE',
  description: 'The namespace of the WalrusCluster.',
  default: 'from the current kubeconfig context',
};
const WHERE: Readonly<Record<string, FlagSpec>> = {
  namespace: NAMESPACE,
  kubeconfig: {
    kind: 'text',
    value: 'FILE',
    description: 'The kubeconfig.',
    default: '$KUBECONFIG, or ~/.kube/config',
  },
};
const ACCESS =
  'Uses your kubeconfig, with the same identity as kubectl; `--context` chooses one of its contexts. A global install also provides the kubectl plugin: `kubectl walrus status`.';
const NAME: ArgumentSpec = {
  name: 'NAME',
  description: 'the WalrusCluster; optional if there is only one',
  isOptional: true,
};

export const kubeStatus: CommandBody = {
  args: [NAME],
  flags: WHERE,
  notes: [ACCESS],
  async run(context) {
    // Only these commands need the Kubernetes client.
    const inspect = await import('../../operator/inspect/main.ts');
    const asked = { name: context.args[0] ?? null, ...whereOf(context) };
    const { value, lines } = await inspect.kubeStatus(asked);
    context.output.result(value, lines);
    return undefined;
  },
};

/** Its output and exit codes are those of `walrus cluster backup`. */
export const kubeBackup: CommandBody = {
  args: [NAME],
  flags: WHERE,
  notes: ['Runs `walrus cluster backup` in a ready pod, with `kubectl exec`.', ACCESS],
  async run(context) {
    const inspect = await import('../../operator/inspect/main.ts');
    const asked = { name: context.args[0] ?? null, ...whereOf(context) };
    const args = [
      ...(await inspect.kubeBackup(asked)),
      ...(context.output.isJson ? ['--json'] : []),
    ];
    return await new Promise((resolve, reject) => {
      spawn('kubectl', args, { signal: context.signal, stdio: ['ignore', 'inherit', 'inherit'] })
        .on('error', ({ message }) => reject(new Error(`Cannot run kubectl: ${message}`)))
        .on('close', (code) =>
          resolve(Object.values(EXIT).find((each) => each === code) ?? EXIT.failure),
        );
    });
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
    ...WHERE,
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
    const asked = { name: textOf(context, 'name') ?? null, ...whereOf(context) };
    const written = await inspect.kubeBundle(asked, context.args[0] ?? null);
    context.output.result(written, `${written.file}: ${written.fileCount} files`);
    return undefined;
  },
};

export const kubeConsole: CommandBody = {
  endsBySignal: true,
  args: [NAME],
  flags: {
    ...WHERE,
    port: {
      kind: 'integer',
      value: 'PORT',
      description: 'The local port.',
      default: 'any free one',
    },
    'no-browser': { kind: 'switch', description: 'Only prints the URL.' },
  },
  notes: [
    'Runs `kubectl port-forward` to a ready node until Ctrl-C. The cluster needs `spec.config.httpApi: true`.',
    "Signs you in as the cluster's first user, if you may read its Secret. The printed URL then contains the session's token.",
    ACCESS,
  ],
  async run(context) {
    const { output, signal } = context;
    const inspect = await import('../../operator/inspect/main.ts');
    const target = await inspect.kubeConsole({
      name: context.args[0] ?? null,
      ...whereOf(context),
    });
    const files = new PrivateFiles();
    const signIn = async (address: string): Promise<string> => {
      if (target.login === null) return '';
      try {
        const token = await inspect.openSession(target, address, target.login);
        return `#token=${encodeURIComponent(token)}`;
      } catch (error) {
        output.note(`walrus: cannot sign in as ${target.login.username}: ${messageOf(error)}`);
        return '';
      }
    };
    const show = async (address: string): Promise<void> => {
      const fragment = await signIn(address);
      const url = `${target.scheme}://${address}/console/${fragment}`;
      output.result({ url, pod: target.pod }, `console of ${target.pod}: ${url}`);
      if (isGiven(context, 'no-browser') || signal.aborted) return;
      // Every user of this machine can read a browser's arguments.
      const page = `<meta http-equiv="refresh" content="0;url=${url}">`;
      const opened = fragment === '' ? url : files.write('console.html', page);
      openBrowser(opened, () => output.note('walrus: open this URL in a browser'));
    };
    let shown = Promise.resolve();
    try {
      await portForward({ ...target, localPort: integerOf(context, 'port') }, signal, (address) => {
        shown = show(address);
      });
    } finally {
      await shown.finally(() => files.remove());
    }
    return undefined;
  },
};

export const kubeProxy: CommandBody = {
  endsBySignal: true,
  args: [NAME],
  flags: {
    ...WHERE,
    port: {
      kind: 'integer',
      value: 'PORT',
      description: 'The local bootstrap port.',
      default: String(PROXY_PORT),
    },
  },
  notes: [
    'Listens on 127.0.0.1 until Ctrl-C, and reaches each node with `kubectl port-forward`. Clients connect without TLS, and authenticate with their own SASL credentials.',
    "If you may read the Secret of the cluster's first user, it writes client properties for that user to temporary files, and prints their paths.",
    'Nodes with TLS are verified with the CA in their Secret, unless you pass `--tls-ca-file`.',
    ACCESS,
  ],
  async run(context) {
    const { output, signal } = context;
    const inspect = await import('../../operator/inspect/main.ts');
    const caFile = textOf(context, 'tls-ca-file');
    const ca = caFile === undefined ? null : await readUserText(caFile, decodeTextLeniently);
    const asked = { name: context.args[0] ?? null, ...whereOf(context) };
    const target = await inspect.kubeProxy(asked, ca);
    const ended = new AbortController();
    const tunnelTo = podTunnels(target, AbortSignal.any([signal, ended.signal]));
    const files = new PrivateFiles();
    let lastProblem = '';
    const proxy = new inspect.KafkaProxy({
      ...target,
      tunnelTo: (nodeId, brokenPort) => tunnelTo(target.podOf(nodeId), brokenPort),
      onProblem(problem) {
        if (problem !== lastProblem) output.note(`walrus: ${problem}`);
        lastProblem = problem;
      },
    });
    try {
      const bootstrapServers = await proxy.start(integerOf(context, 'port') ?? PROXY_PORT);
      output.result({ bootstrapServers }, `bootstrap.servers=${bootstrapServers}`);
      output.note('walrus: use security.protocol=SASL_PLAINTEXT, or PLAINTEXT without a user');
      if (target.login !== null) {
        const texts = inspect.clientProperties({ address: bootstrapServers, ca: '' }, target.login);
        for (const [name, text] of Object.entries(texts))
          output.note(`walrus: to connect as ${target.login.username}: ${files.write(name, text)}`);
      }
      if (!signal.aborted) await once(signal, 'abort');
    } finally {
      files.remove();
      proxy.close();
      ended.abort();
    }
    return undefined;
  },
};

function whereOf(given: Given): Omit<Asked, 'name'> {
  return {
    namespace: textOf(given, 'namespace') ?? null,
    context: textOf(given, 'context'),
    kubeconfig: textOf(given, 'kubeconfig'),
  };
}
