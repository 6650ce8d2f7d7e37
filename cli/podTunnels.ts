/** One `kubectl port-forward` per pod. One that has ended or is broken is started again. */
import { execFile } from 'node:child_process';
import { portForward } from './portForward.ts';

const START_MS_MAX = 30_000;

interface Tunnel {
  readonly ready: Promise<number>;
  /** null until it listens. */
  localPort: number | null;
  readonly stop: AbortController;
}

/** Returns a function that resolves with a pod's loopback port. The signal ends all tunnels. */
export async function podTunnels(
  { namespace, port }: { readonly namespace: string; readonly port: number },
  signal: AbortSignal,
): Promise<(pod: string, brokenPort?: number) => Promise<number>> {
  // Otherwise, `kubectl config use-context` would send later connections to another cluster.
  const context = await currentContext();
  const tunnels = new Map<string, Tunnel>();
  const open = (pod: string): Tunnel => {
    const { promise, resolve, reject } = Promise.withResolvers<number>();
    const tunnel: Tunnel = { ready: promise, localPort: null, stop: new AbortController() };
    const timer = setTimeout(() => tunnel.stop.abort(), START_MS_MAX);
    const forward = { context, namespace, pod, port, localPort: undefined };
    void portForward(forward, AbortSignal.any([signal, tunnel.stop.signal]), (address) => {
      clearTimeout(timer);
      tunnel.localPort = Number(address.split(':')[1]);
      resolve(tunnel.localPort);
    })
      .then(() => reject(new Error(`The port-forward to ${pod} did not start in time`)), reject)
      .finally(() => {
        clearTimeout(timer);
        if (tunnels.get(pod) === tunnel) tunnels.delete(pod);
      });
    tunnels.set(pod, tunnel);
    return tunnel;
  };
  return (pod, brokenPort) => {
    const known = tunnels.get(pod);
    if (known !== undefined && known.localPort !== brokenPort) return known.ready;
    known?.stop.abort();
    return open(pod).ready;
  };
}

/** '' without a kubeconfig, as in a pod. */
function currentContext(): Promise<string> {
  return new Promise((resolve) => {
    execFile('kubectl', ['config', 'current-context'], { timeout: START_MS_MAX }, (_, output) =>
      resolve(output.trim()),
    );
  });
}
