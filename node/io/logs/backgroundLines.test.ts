import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { expect, test } from '@jest/globals';
import { BackgroundLines, WAITING_LENGTH_MAX } from './backgroundLines.ts';

/** Each write lasts until `finish`. */
function slowFile() {
  const texts: string[] = [];
  const callbacks: ((error: Error | null) => void)[] = [];
  const lines = new BackgroundLines(-1, (text, done) => {
    texts.push(text);
    callbacks.push(done);
  });
  return { lines, texts, finish: (error: Error | null = null) => callbacks.shift()?.(error) };
}

test('lines wait in order behind one write, and a failed one is counted', () => {
  const { lines, texts, finish } = slowFile();
  for (const line of ['a\n', 'b\n', 'c\n']) lines.write(line);
  expect(texts).toEqual(['a\n']);
  finish();
  finish(new Error('ENOSPC'));
  lines.write('d\n');
  finish();
  expect(texts).toEqual(['a\n', 'b\nc\n', '{"level":"warn","linesLost":2}\nd\n']);
});

test('a hung disk takes bounded memory, and the log says what is missing', () => {
  const { lines, texts, finish } = slowFile();
  for (let count = 0; count < 10; count += 1) lines.write('x'.repeat(WAITING_LENGTH_MAX / 4));
  finish();
  finish();
  const [notice, rest] = texts[1]!.split('\n');
  expect(notice).toBe('{"level":"warn","linesLost":5}');
  expect(rest?.length).toBe(WAITING_LENGTH_MAX);
});

test.each(['process.exit(1)', 'throw new Error()'])('the last lines survive %s', (end) => {
  using directory = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'walrus-log-'));
  const file = path.join(directory.path, 'log');
  const program = `
      const { ConsoleLogger } = require('./node/io/logs/consoleLogger.ts');
      const logger = new ConsoleLogger({ level: 'info', file: process.argv[1] });
      logger.stopBlocking();
      for (const message of ['one', 'two', 'three']) logger.log('info', message);
      ${end}`;
  expect(spawnSync(process.execPath, ['-e', program, file]).status).toBe(1);
  const found = fs.readFileSync(file, 'utf8').match(/one|two|three/g);
  expect(found?.sort()).toEqual(['one', 'three', 'two']);
});
