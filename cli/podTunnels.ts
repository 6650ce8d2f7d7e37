/** One `kubectl port-forward` per pod. One that has ended or is broken is started again. */
import { type Forward, portForward } from './portForward.ts';

const START_MS_MAX = 30_000;

interface Tunnel {
  readonly ready: Promise<number>;
  /** null until it listens. */
  localPort: number | null;
  readonly stop: AbortController;
}

/** Returns a function that resolves with a pod's loopback port. The signal ends all tunnels. */
export function podTunnels(
  target: Omit<Forward, 'pod' | 'localPort'>,
  signal: AbortSignal,
): (pod: string, brokenPort?: number) => Promise<number> {
  const tunnels = new Map<string, Tunnel>();
  const open = (pod: string): Tunnel => {
    const { promise, resolve, reject } = Promise.withResolvers<number>();
    const tunnel: Tunnel = { ready: promise, localPort: null, stop: new AbortController() };
    const timer = setTimeout(() => tunnel.stop.abort(), START_MS_MAX);
    const forward = { ...target, pod, localPort: undefined };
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
