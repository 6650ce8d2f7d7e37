/** What the releases wrote is read, written and applied as they did it. */
import { readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { concatBytes, fromHex, toHex } from '../../../base/binary/bytes.ts';
import { logIndex } from '../../../base/units.ts';
import type { CommandType } from '../commands.ts';
import { MetadataStateMachine } from '../metadataStateMachine.ts';
import { COMMAND_NUMBERS, decodeCommand, encodeCommand } from './commandCodec.ts';
import { decodeSnapshot, encodeSnapshot } from './snapshotCodec.ts';

function linesOf(file: string): readonly string[] {
  return readFileSync(`node/state/testdata/${file}`, 'utf8').trimEnd().split('\n');
}

/** One command a line: its bytes in hex, and its fields as JSON, with bytes in hex. */
test.each([
  { file: 'commands-1.txt', first: 1, last: 22 },
  { file: 'commands-2.txt', first: 23, last: 37 },
  { file: 'commands-3.txt', first: 38, last: 41, also: ['SetHost'] },
  {
    file: 'commands-4.txt',
    first: 51,
    last: 73,
    also: ['StartShares', 'UpdateShares', 'DeleteShares', 'AlterGroupConfigs'],
  },
  { file: 'commands-5.txt', first: 80, last: 91, also: ['UpdateSharesAndFailures'] },
  { file: 'commands-6.txt', first: 111, last: 141, also: ['UpdateMirrors'] },
])('the released commands of $file are decoded correctly', ({ file, first, last, also }) => {
  const types = new Set<CommandType>();
  const withHex = (_: string, value: unknown) =>
    value instanceof Uint8Array ? toHex(value) : value;
  for (const line of linesOf(file)) {
    const at = line.indexOf(' ');
    const command = decodeCommand(fromHex(line.slice(0, at)));
    expect(JSON.parse(JSON.stringify(command, withHex))).toEqual(JSON.parse(line.slice(at + 1)));
    expect(toHex(encodeCommand(command))).toBe(line.slice(0, at));
    types.add(command.type);
  }
  const released = Object.entries(COMMAND_NUMBERS).filter(([, n]) => n >= first && n <= last);
  expect([...types].sort()).toEqual([...released.map(([type]) => type), ...(also ?? [])].sort());
});

test.each([
  'snapshot-3.hex',
  'snapshot-4.hex',
  'snapshot-5.hex',
  'snapshot-6.hex',
  'snapshot-7.hex',
  'snapshot-8.hex',
  'snapshot-9.hex',
  'snapshot-10.hex',
  'snapshot-11.hex',
  'snapshot-12.hex',
])('the released %s is read whole', (file) => {
  const hex = linesOf(file).join('');
  const state = decodeSnapshot(fromHex(hex));
  expect(toHex(encodeSnapshot(state))).toBe(hex);
  expect([state.topics.size, state.segments.size, state.nodes.size]).not.toContain(0);
});

/** One entry a line: its index, its result, and its bytes in hex. */
test.each([
  ['0.2.0', 'log-2.txt', 'snapshot-4.hex'],
  ['0.3.0', 'log-3.txt', 'snapshot-5.hex'],
  ['0.4.0', 'log-4.txt', 'snapshot-6.hex'],
  ['0.5.0', 'log-5.txt', 'snapshot-7.hex'],
  ['0.6.0', 'log-6.txt', 'snapshot-8.hex'],
  ['0.7.0', 'log-7.txt', 'snapshot-9.hex'],
  ['0.8.0', 'log-8.txt', 'snapshot-10.hex'],
  ['0.9.0', 'log-9.txt', 'snapshot-11.hex'],
  ['0.10.0', 'log-10.txt', 'snapshot-12.hex'],
])('a log of release %s leads to the same results and the same snapshot', (_, log, snapshot) => {
  const machine = new MetadataStateMachine();
  for (const line of linesOf(log)) {
    const [index, outcome, hex = ''] = line.split(' ');
    const result = machine.apply(logIndex(Number(index)), fromHex(hex));
    expect([index, result.ok ? 'ok' : result.code]).toEqual([index, outcome]);
  }
  expect(toHex(concatBytes([...machine.snapshot()]))).toBe(linesOf(snapshot).join(''));
});
