/** `walrus dev` (`npm start`): a cluster of real node processes on this machine. */
import type { CommandBody } from '../command.ts';
import { integerOf, isGiven, textOf } from '../command.ts';
import { NO_CONTEXT, chosenContext } from '../contexts.ts';
import { DevCluster } from '../dev/devCluster.ts';
import { checkPorts, choosePorts } from '../dev/ports.ts';

export const dev: CommandBody = {
  endsBySignal: true,
  args: [],
  hints: {
    DATA_DIR_LOCKED:
      'is the cluster already running? Use it, or start a second one with --data-dir DIR',
  },
  flags: {
    nodes: { kind: 'integer', value: 'N', description: 'Number of nodes.', default: '3' },
    'base-port': {
      kind: 'integer',
      value: 'P',
      description: 'Client ports are P+1.., peer ports P+11.., HTTP ports P+21...',
      default: '9091.., 6001.., 9191.., or the next free ports',
    },
    'object-store': {
      kind: 'text',
      value: 'LOCATION',
      description: 'Turns on tiered storage and backups, in a directory or `s3://bucket/prefix`.',
    },
    'restore-from': {
      kind: 'text',
      value: 'LOCATION',
      description: 'Begins a new cluster with the backup in this object store.',
    },
    'data-dir': {
      kind: 'text',
      value: 'DIR',
      description: 'Parent of the data directories node-1, node-2, ...',
      default: '.walrus',
    },
    fresh: { kind: 'switch', description: 'Deletes existing data first.' },
  },
  notes: [
    'Prints `walrus cluster ready: HOST:PORT,...` and the URL of the web console once the cluster is up, and restarts nodes that exit. Ctrl-C stops it and keeps the data.',
    'If it does not use the default ports, it prints the `export WALRUS_ADDR=...` that other commands need.',
  ],
  async run(context) {
    const count = integerOf(context, 'nodes') ?? 3;
    const basePort = integerOf(context, 'base-port');
    checkPorts(count, basePort);
    const chosen = chosenContext(context);
    if (chosen !== NO_CONTEXT) {
      context.output.warn(`other commands use the context ${chosen}, not this cluster`);
    }
    const cluster = new DevCluster({
      choosePorts: () => choosePorts(count, basePort, (text) => context.output.note(text)),
      dataDir: textOf(context, 'data-dir') ?? '.walrus',
      nodeFlags: ['object-store', 'restore-from'].flatMap((flag) => {
        const value = textOf(context, flag);
        return value === undefined ? [] : [`--${flag}`, value];
      }),
      isFresh: isGiven(context, 'fresh'),
      output: context.output,
      signal: context.signal,
    });
    await cluster.run();
    return undefined;
  },
};
