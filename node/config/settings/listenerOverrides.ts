/** The setting that gives a listener its own security, like Kafka's `listener.name.NAME.*`. */
import type { Setting } from '../kinds.ts';
import { ACCESS } from './access.ts';
import { TLS } from './tls.ts';

export const OVERRIDABLE = [
  'clientTls',
  'tlsClientCertificates',
  'tlsClientCaFile',
  'tlsPrincipalMappingRules',
  'tlsClientUserPrefix',
  'clientAuthentication',
  'clientMechanisms',
  'clientPlaintextCredentials',
] as const;
export type OverridableName = (typeof OVERRIDABLE)[number];

export interface Override {
  readonly listener: string;
  readonly name: OverridableName;
  readonly value: unknown;
}

const SETTINGS: Readonly<Record<OverridableName, Setting<unknown>>> = { ...TLS, ...ACCESS };
const RANGE = 'LISTENER.SETTING=VALUE, such as external.clientTls=required';
/** Values have commas too, so only one before the next key separates. */
const SEPARATOR = /,(?=\s*[\w-]+\.[a-z][\w-]*=)/;
const OVERRIDE = /^([\w-]+)\.([\w-]+)=(.*)$/s;

export const LISTENER_OVERRIDES: Setting<readonly Override[]> = {
  default: [],
  range: `${RANGE}; separate several by commas, or repeat the setting`,
  description: `Overrides these settings for one listener: ${OVERRIDABLE.join(', ')}.`,
  isList: true,
  parse(texts) {
    const value: Override[] = [];
    for (const item of texts.flatMap((text) => (text === '' ? [] : text.split(SEPARATOR)))) {
      const next = parseOverride(item.trim());
      if (typeof next === 'string') return { ok: false, problem: next };
      if (value.some(({ listener, name }) => listener === next.listener && name === next.name))
        return { ok: false, problem: `${next.listener}.${next.name} is given twice` };
      value.push(next);
    }
    return { ok: true, value };
  },
  format: (all) =>
    all
      .map(({ listener, name, value }) => `${listener}.${name}=${SETTINGS[name].format(value)}`)
      .sort()
      .join(','),
};

/** @returns the override, or what is wrong with it. */
function parseOverride(item: string): Override | string {
  const [, listener, key = '', text = ''] = OVERRIDE.exec(item) ?? [];
  if (listener === undefined) return `it must be ${RANGE}`;
  const name = OVERRIDABLE.find((each) => each === key);
  if (name === undefined) return `${key} is not one of ${OVERRIDABLE.join(', ')}`;
  const parsed = SETTINGS[name].parse([text]);
  return parsed.ok
    ? { listener, name, value: parsed.value }
    : `${listener}.${name}: ${parsed.problem}`;
}
