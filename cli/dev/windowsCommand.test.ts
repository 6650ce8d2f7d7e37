import { expect, test } from '@jest/globals';
import { batchCommandLine } from './windowsCommand.ts';

const FOLDER = String.raw`C:\Program Files\nodejs`;
const FILES = ['npm', 'npm.CMD', 'node.EXE', 'node.CMD'].map((name) => `${FOLDER}\\${name}`);
const lineOf = (...line: string[]) =>
  batchCommandLine(line, { PATH: `C:\\Windows;${FOLDER}` }, (file) => FILES.includes(file));

test('only batch files need a shell', () => {
  expect([lineOf('node'), lineOf('missing'), lineOf('npm', 'test')]).toEqual([
    null,
    null,
    `"${FOLDER}\\npm.CMD" test`,
  ]);
});

test('arguments are quoted for cmd.exe', () => {
  expect(lineOf('npm', '', 'a & b', 'say "hi"', 'dir\\', '5%')).toBe(
    String.raw`"${FOLDER}\npm.CMD" "" "a & b" "say ""hi""" "dir\\" "5%%cd:~,%"`,
  );
  expect(() => lineOf('npm', 'a\nb')).toThrow('line break');
});
