/** What checks the password of a user, as the admin API takes it: the password is not sent. */
import { toBase64 } from '../../base/binary/base64.ts';
import type { ScramVerifier } from '../../base/access/access.ts';
import { userToSend } from '../../client/admin/access.ts';
import { systemWorld } from '../../client/io/system.ts';

export function makeVerifiers(name: string, password: string): unknown {
  const { sha256, sha512 } = userToSend(systemWorld(), { name, password });
  return { sha256: jsonOf(sha256), sha512: jsonOf(sha512) };
}

function jsonOf({ salt, iterations, storedKey, serverKey }: ScramVerifier): object {
  return {
    salt: toBase64(salt),
    iterations,
    storedKey: toBase64(storedKey),
    serverKey: toBase64(serverKey),
  };
}
