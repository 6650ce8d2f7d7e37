import { expect, test } from '@jest/globals';
import { SETTING_NAMES, flagsOf } from '../../node/config/settings.ts';
import { dev } from './dev.ts';

test('dev accepts the flags of a node that reach a bucket and choose a backup', () => {
  const isMeant = (flag: string) => /^(object-store(?!-cache)|restore)/.test(flag);
  expect(Object.keys(dev.flags).filter(isMeant)).toEqual(
    SETTING_NAMES.flatMap(flagsOf).filter(isMeant),
  );
});
