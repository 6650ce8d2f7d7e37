/** The routes for compatibility levels and modes, globally and for a subject. */
import { registryError } from '../../../base/schemas/errors.ts';
import {
  COMPATIBILITY_LEVELS,
  COMPATIBILITY_POLICIES,
  REGISTRY_MODES,
} from '../../../base/schemas/types.ts';
import { quoted } from '../../../base/text/quoting.ts';
import { isBlank, readFlag, readSubject } from './parameters.ts';
import type { RegistryCall, Routes } from './route.ts';

/**
 * Schemas are always compared in normalized form. Some clients repeat the level in its other name.
 */
const SUPPORTED = ['compatibility', 'compatibilityLevel', 'compatibilityPolicy', 'normalize'];

type SettingHandler = (call: RegistryCall, subject: string) => Promise<unknown>;

const HANDLERS: Readonly<Record<string, SettingHandler>> = {
  'GET /config': async (call, subject) => {
    const { own, compatibility, policy } = await call.schemas.settings(call.principal, subject);
    const isUnset = own.compatibility === null && own.policy === null;
    if (isUnset && wantsOwn(call, subject)) throw noLevel(subject);
    const shown = wantsOwn(call, subject) ? own : { compatibility, policy };
    const hasPolicy = own.policy !== null || shown.policy === 'LENIENT';
    return {
      ...(shown.compatibility !== null && { compatibilityLevel: shown.compatibility }),
      ...(hasPolicy && { compatibilityPolicy: shown.policy }),
    };
  },
  'PUT /config': async (call, subject) => {
    const { schemaChanges, principal } = call;
    const body = call.body();
    const unsupported = Object.keys(body).find(
      (it) => !SUPPORTED.includes(it) && !isBlank(body[it]),
    );
    if (unsupported !== undefined)
      throw invalidSetting(`The setting ${quoted(unsupported.slice(0, 100))} is not supported`);
    const level = body['compatibility'] ?? body['compatibilityLevel'];
    const compatibility = readWord(COMPATIBILITY_LEVELS, level, 'level');
    const policy = readWord(COMPATIBILITY_POLICIES, body['compatibilityPolicy'], 'policy');
    if (compatibility === undefined && policy === undefined) {
      if (body['normalize'] === true) return { normalize: true };
      throw invalidSetting(
        `Invalid compatibility level: use one of ${COMPATIBILITY_LEVELS.join(', ')}`,
      );
    }
    if (policy !== undefined) await schemaChanges.setPolicy(principal, subject, policy);
    if (compatibility !== undefined)
      await schemaChanges.setCompatibility(principal, subject, compatibility);
    return { compatibility, compatibilityPolicy: policy };
  },
  'DELETE /config': async ({ schemas, schemaChanges, principal }, subject) => {
    const { own, compatibility } = await schemas.settings(principal, subject);
    if (own.compatibility === null && own.policy === null && subject !== '')
      throw noSubject(subject);
    if (own.policy !== null) await schemaChanges.setPolicy(principal, subject, null);
    await schemaChanges.setCompatibility(principal, subject, null);
    return { compatibilityLevel: compatibility };
  },
  'GET /mode': async (call, subject) => {
    const { own, mode } = await call.schemas.settings(call.principal, subject);
    if (own.mode === null && wantsOwn(call, subject))
      throw registryError('ModeNotSet', `Subject '${subject}' has no mode of its own`);
    return { mode };
  },
  'PUT /mode': async (call, subject) => {
    const mode = findWord(REGISTRY_MODES, call.body()['mode']);
    if (mode === undefined)
      throw registryError('InvalidMode', `Invalid mode: use one of ${REGISTRY_MODES.join(', ')}`);
    await call.schemaChanges.setMode(call.principal, subject, mode);
    return { mode };
  },
  'DELETE /mode': async ({ schemas, schemaChanges, principal }, subject) => {
    const { own, mode } = await schemas.settings(principal, subject);
    if (own.mode === null && subject !== '') throw noSubject(subject);
    await schemaChanges.setMode(principal, subject, null);
    return { mode };
  },
};

export const SETTING_ROUTES: Routes = Object.fromEntries(
  Object.entries(HANDLERS).flatMap(([route, handle]): [string, Routes[string]][] => [
    [route, (call) => handle(call, '')],
    [`${route}/*`, (call, subject) => handle(call, readSubject(subject))],
  ]),
);

function wantsOwn({ query }: RegistryCall, subject: string): boolean {
  return subject !== '' && !readFlag(query, 'defaultToGlobal');
}

function findWord<Word extends string>(words: readonly Word[], value: unknown): Word | undefined {
  return words.find((word) => typeof value === 'string' && word === value.toUpperCase());
}

/** @returns undefined if it is blank. */
function readWord<Word extends string>(
  words: readonly Word[],
  value: unknown,
  what: string,
): Word | undefined {
  const word = findWord(words, value);
  if (word !== undefined || isBlank(value)) return word;
  throw invalidSetting(`Invalid compatibility ${what}: use one of ${words.join(', ')}`);
}

function invalidSetting(message: string): Error {
  return registryError('InvalidCompatibility', message);
}

function noLevel(subject: string): Error {
  return registryError(
    'CompatibilityNotSet',
    `Subject '${subject}' has no compatibility level of its own`,
  );
}

function noSubject(subject: string): Error {
  return registryError('SubjectNotFound', `Subject '${subject}' has no such setting of its own`);
}
