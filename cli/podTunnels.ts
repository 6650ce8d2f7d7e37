/** One `kubectl port-forward` per pod. It ends with its pod, and the next client restarts it. */
import { execFile } from 'node:child_process';
import { portForward } from './portForward.ts';

const START_MS_MAX = 30_000;

/** Returns a function that resolves with a pod's loopback port. The signal ends all tunnels. */
export async function podTunnels(
  { namespace, port }: { readonly namespace: string; readonly port: number },
  signal: AbortSignal,
): Promise<(pod: string) => Promise<number>> {
  // Otherwise, `kubectl config use-context` would send later connections to another cluster.
  const context = await currentContext();
  const tunnels = new Map<string, Promise<number>>();
  const open = (pod: string): Promise<number> =>
    new Promise((resolve, reject) => {
      const overdue = new AbortController();
      const timer = setTimeout(() => overdue.abort(), START_MS_MAX);
      const forward = { context, namespace, pod, port, localPort: undefined };
      void portForward(forward, AbortSignal.any([signal, overdue.signal]), (address) => {
        clearTimeout(timer);
        resolve(Number(address.split(':')[1]));
      })
        .then(() => reject(new Error(`The port-forward to ${pod} did not start in time`)), reject)
        .finally(() => {
          clearTimeout(timer);
          tunnels.delete(pod);
        });
    });
  return (pod) => {
    const tunnel = tunnels.get(pod) ?? open(pod);
    tunnels.set(pod, tunnel);
    return tunnel;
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
