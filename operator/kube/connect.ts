/** The API server of the user's kubeconfig, for tools. It is the one that kubectl would use. */
import type { KubeConfig } from '@kubernetes/client-node';
import { SILENT } from '../../base/system/log.ts';
import type { Clock } from '../../base/system/clock.ts';
import { HttpKubeApi } from './httpApi.ts';
import { kubeconfigFiles, loadKubeconfig } from './kubeconfig.ts';
import type { KubeChoice } from './kubeconfig.ts';

export interface Connected {
  readonly api: HttpKubeApi;
  /** The namespace of the context, as kubectl uses it. */
  readonly namespace: string;
  /** They lead kubectl to the same server, also after the kubeconfig has changed. */
  readonly kubectlFlags: readonly string[];
}

/** @throws {WalrusError} INVALID_CONFIG */
export function connect(clock: Clock, choice: KubeChoice): Connected {
  const config = loadKubeconfig(choice);
  const context = config.getCurrentContext();
  const given = config.getContextObject(context)?.namespace ?? '';
  return {
    api: new HttpKubeApi(config, { clock, logger: SILENT }),
    namespace: given === '' ? 'default' : given,
    kubectlFlags: kubeconfigFiles(choice).length === 0 ? [] : kubectlFlagsOf(config, choice),
  };
}

/** With `--server`, kubectl ignores the kubeconfig's `tls-server-name`. */
function kubectlFlagsOf(config: KubeConfig, { kubeconfig }: KubeChoice): readonly string[] {
  const { server, tlsServerName } = config.getCurrentCluster() ?? {};
  const context = config.getCurrentContext();
  return Object.entries({ kubeconfig, context, server, 'tls-server-name': tlsServerName })
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `--${name}=${value}`);
}
