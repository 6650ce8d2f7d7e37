import { expect, test } from '@jest/globals';
import { MIB } from '../../base/units.ts';
import { RecordCutter } from './recordCutter.ts';

test('the advice for a line of unknown length guesses no limit for the nodes', () => {
  const options = { delimiter: Buffer.from('\n'), keepsDelimiter: false, name: 'input' };
  const cutter = new RecordCutter({ ...options, maxRecordBytes: 8 * MIB });
  cutter.push(Buffer.alloc(10 * MIB));
  expect(() => cutter.next()).toThrow(/--max-record-bytes SIZE\D*$/);
});

test('a mark and a CR do not count toward the size of a line, wherever its chunks end', () => {
  const options = { delimiter: Buffer.from('\n'), keepsDelimiter: false, name: 'input' };
  const cutter = new RecordCutter({ ...options, isText: true, maxRecordBytes: 4 });
  const lines = [];
  for (const byte of Buffer.from('\uFEFFfull\r\n\r\n')) {
    cutter.push(Uint8Array.of(byte));
    if (cutter.next())
      lines.push(cutter.bytes.toString('utf8', cutter.start, cutter.start + cutter.length));
  }
  expect(lines).toEqual(['full', '']);
});
