/** Who may use the client port of a running cluster, and the note of that on its storage. */
import type { AccessMode, TlsMode } from './security.ts';
import { GROUP } from './walrusCluster.ts';
import type { ClientPort } from './walrusCluster.ts';

/**
 * On the claims and volumes of a cluster whose client port is not closed, such as
 * `Disabled,Optional,false`. They outlive the pods, which otherwise show the settings.
 */
export const CLIENT_PORT_ANNOTATION = `${GROUP}/client-port`;

const ACCESS_MODES: readonly AccessMode[] = ['Disabled', 'Log', 'Enforced'];
const TLS_MODES: readonly TlsMode[] = ['Disabled', 'Optional', 'Required'];
const CLOSED = 'Enforced,Required,true';

/** Takes each setting from the port that is strictest about it. Returns null without ports. */
export function strictestPort(ports: readonly ClientPort[]): ClientPort | null {
  const accessControl = ACCESS_MODES.findLast((mode) =>
    ports.some((port) => port.accessControl === mode),
  );
  const tls = TLS_MODES.findLast((mode) => ports.some((port) => port.tls === mode));
  if (accessControl === undefined || tls === undefined) return null;
  const isAuthenticationRequired = ports.some((port) => port.isAuthenticationRequired);
  return { accessControl, tls, isAuthenticationRequired };
}

/** Returns null for a closed port, which needs no note. */
export function formatPortNote(port: ClientPort): string | null {
  const note = [port.accessControl, port.tls, port.isAuthenticationRequired].join();
  return note === CLOSED ? null : note;
}

/** Returns null for anything that the operator has not written, which opens nothing. */
export function parsePortNote(note = ''): ClientPort | null {
  const words = note.split(',');
  const accessControl = ACCESS_MODES.find((mode) => mode === words[0]);
  const tls = TLS_MODES.find((mode) => mode === words[1]);
  if (accessControl === undefined || tls === undefined) return null;
  return { accessControl, tls, isAuthenticationRequired: words[2] !== 'false' };
}
