/** Reads the file of `--from-config` (docs/reference/mirror-sources.md). */
import fs from 'node:fs';
import path from 'node:path';
import type { ConnectionOptions } from 'node:tls';
import { NAME_LENGTH_MAX } from '../../base/cluster/limits.ts';
import type { SourceSasl } from '../../mirror/kafka/sasl.ts';
import { checkName } from './optionNames.ts';
import { Options, naming } from './options.ts';
import { invalid, parseProperties } from './properties.ts';
import { saslOf } from './sourceSasl.ts';
import { tlsOptionsOf } from './sourceTls.ts';
import { readUserBytesSync } from '../../client/io/userFile.ts';

const PROTOCOLS = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'];
const REREAD_MS = 60_000;

export interface SourceConfig {
  readonly brokers?: string | undefined;
  readonly clientId?: string | undefined;
  readonly tls?: ConnectionOptions | undefined;
  readonly sasl?: SourceSasl | undefined;
  /** All of them, for the schema registry. */
  readonly options?: Options;
}

/**
 * Returns a function that provides the current configuration, so that new connections use rotated
 * passwords and certificates.
 * @throws {WalrusError} INVALID_CONFIG, with the name of the option that cannot be used.
 */
export function followSourceConfig(
  file: string,
  nowMs = (): number => performance.now(),
): () => SourceConfig {
  let config = naming(`Cannot use ${file}`, () => readConfig(file));
  let readAtMs = nowMs();
  return () => {
    if (nowMs() - readAtMs < REREAD_MS) return config;
    readAtMs = nowMs();
    try {
      // A pipe can be read only once, and a half-written file must not turn TLS off.
      const next = fs.statSync(file).isFile() ? readConfig(file) : config;
      if (typeof next.tls === typeof config.tls && typeof next.sasl === typeof config.sasl)
        config = next;
    } catch {
      // Files are replaced one after the other: a later connection finds them consistent.
    }
    return config;
  };
}

function readConfig(file: string): SourceConfig {
  const properties = parseProperties(readUserBytesSync(file));
  for (const property of properties) checkName(property);
  const options = new Options(
    new Map(properties.map(({ name, value }) => [name, value])),
    path.dirname(file),
  );
  const protocol = options.choice('security.protocol', PROTOCOLS) ?? '';
  const secured = properties.find(({ name }) => /^(?:ssl|sasl)\./.test(name));
  if (protocol === '' && secured !== undefined) {
    throw invalid(
      `${secured.name} needs security.protocol, which is one of ${PROTOCOLS.join(', ')}`,
    );
  }
  const clientId = options.text('client.id');
  if ((clientId ?? '').length > NAME_LENGTH_MAX)
    throw invalid(`client.id must have at most ${NAME_LENGTH_MAX} characters`);
  return {
    brokers: options.text('bootstrap.servers', 'metadata.broker.list'),
    clientId,
    options,
    tls: protocol.endsWith('SSL') ? tlsOptionsOf(options) : undefined,
    sasl: protocol.startsWith('SASL') ? saslOf(options) : undefined,
  };
}
