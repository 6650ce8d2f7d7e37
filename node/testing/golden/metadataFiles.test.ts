import { expect, test } from '@jest/globals';
import { fromHex } from '../../../base/binary/bytes.ts';
import { decodeSnapshot } from '../../state/codec/snapshotCodec.ts';
import { makeMetadataFiles } from './metadataFiles.ts';
import { assertNewestFields } from './newestCommands.ts';

test("the next release's golden snapshot has the newest fields", () => {
  const [, hex = ''] = Object.values(makeMetadataFiles());
  const state = decodeSnapshot(fromHex(hex.replaceAll('\n', '')));
  expect(() => assertNewestFields(state)).not.toThrow();
  expect(state.topics.get('newest')?.configs).toEqual({
    'backup.enable': 'false',
    'queue.holds': 'all',
  });
});
