import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { PassThrough } from 'node:stream';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { loadCommand } from './command.ts';
import type { Command } from './command.ts';
import { COMMANDS } from './commands.ts';
import { dispatch } from './dispatch.ts';
import { cliDocument, overview } from './output/help.ts';
import { DevCluster } from './dev/devCluster.ts';
import { checkPorts } from './dev/ports.ts';
import { completeLine } from './parsing/completion.ts';
import { replicationOf } from './commands/topic.ts';
import { Output, exitCodeOf, outputFailure } from './output/output.ts';
import { GLOBAL_FLAGS, findCommand, parseArguments, unknownCommand } from './parsing/parse.ts';
import { runPrompt } from './input/prompt.ts';
import { RecordCutter } from './input/recordCutter.ts';
import { untilAborted } from './input/untilAborted.ts';
import {
  DEFAULT_ADDRESSES,
  addressesOf,
  delimiterBytes,
  progressText,
  startPosition,
  withDateHint,
} from './parsing/values.ts';
import { splitWords } from './parsing/words.ts';
import { WalrusError } from '../base/errors.ts';
import { SETTING_NAMES, flagsOf } from '../node/config/settings.ts';

let commands: readonly Command[] = [];
beforeAll(async () => {
  commands = await Promise.all(COMMANDS.map(loadCommand));
});

function parse(...words: string[]) {
  const found = findCommand(commands, words);
  if (found === null) throw new Error('no such command');
  return parseArguments(found.command, found.rest);
}

function cut(input: string, chunkBytes: number, keepsDelimiter = false): string[] {
  const cutter = new RecordCutter({
    delimiter: Buffer.from('\r\n'),
    keepsDelimiter,
    maxRecordBytes: 100,
    name: 'a.txt',
  });
  const records: string[] = [];
  const take = () =>
    records.push(cutter.bytes.toString('latin1', cutter.start, cutter.start + cutter.length));
  const bytes = Buffer.from(input, 'latin1');
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    cutter.push(bytes.subarray(at, at + chunkBytes));
    while (cutter.next()) take();
  }
  if (cutter.last()) take();
  return records;
}

describe('the command line', () => {
  test('docs/reference/cli.md is generated from the table', () => {
    const file = path.join(__dirname, '..', 'docs', 'reference', 'cli.md');
    if (process.env['UPDATE_GOLDEN'] === '1') writeFileSync(file, cliDocument(commands));
    const plain = (text: string) => text.replaceAll(/[ -]+/g, ' ').trim();
    expect(plain(readFileSync(file, 'utf8'))).toBe(plain(cliDocument(commands)));
  });

  test('no command redefines a global flag', () => {
    const taken = commands.flatMap(({ name, flags }) =>
      Object.keys(flags)
        .filter((flag) => Object.hasOwn(GLOBAL_FLAGS, flag))
        .map((flag) => [name, flag]),
    );
    expect(taken).toEqual([]);
  });

  test('docs/reference/errors.md names commands and flags that exist', () => {
    const text = readFileSync(path.join(__dirname, '..', 'docs', 'reference', 'errors.md'), 'utf8');
    const lines = [...text.matchAll(/`walrus ([a-z -]*[a-z])/g)].map(([, words = '']) => words);
    expect(lines.length).toBeGreaterThan(5);
    expect(lines.filter((words) => findCommand(commands, words.split(' ')) === null)).toEqual([]);
    const flags = new Set([
      ...SETTING_NAMES.flatMap((name) => flagsOf(name)),
      ...commands.flatMap((command) => Object.keys(command.flags)),
    ]);
    const named = [...text.matchAll(/`--([a-z-]+)`/g)].map(([, flag = '']) => flag);
    expect(named.length).toBeGreaterThan(2);
    expect(named.filter((flag) => !flags.has(flag))).toEqual([]);
  });

  test('parses flags with = and without, and arguments after --', () => {
    const { args, flags } = parse('consume', '--from=latest', '--max-messages', '3', '--', '--odd');
    expect([args, [...flags]]).toEqual([
      ['--odd'],
      [
        ['from', ['latest']],
        ['max-messages', ['3']],
      ],
    ]);
  });

  test('accepts short flags where no argument can begin with a dash', () => {
    const given = (...words: string[]) => {
      const { args, flags } = parse(...words);
      return [args, Object.fromEntries(flags)];
    };
    const three = [['t'], { 'max-messages': ['3'] }];
    for (const words of [
      ['-n', '3', 't'],
      ['t', '-n3'],
      ['t', '-n=3'],
    ]) {
      expect(given('consume', ...words)).toEqual(three);
    }
    expect(given('consume', 't', '-f', '-n', '3')).toEqual([
      ['t'],
      { follow: [], 'max-messages': ['3'] },
    ]);
    expect(given('topic', 'create', 't', '-h')).toEqual([['t'], { help: [] }]);
    expect(given('put', 't', '-n', '3')).toEqual([['t', '-n', '3'], {}]);
    expect(given('topic', 'create', '-n')).toEqual([['-n'], {}]);
  });

  test('accepts --bootstrap-server as an alias of --addr', () => {
    expect(parse('topic', 'list', '--bootstrap-server=a:1').flags.get('addr')).toEqual(['a:1']);
  });

  test('lists each command once, under its heading', () => {
    const help = overview(COMMANDS);
    expect(help).toContain('\n\nConsumer groups:\n  group list ');
    expect(help.match(/(?<=^ {2}).+?(?= {2})/gm)).toEqual(COMMANDS.map(({ name }) => name));
  });

  test('accepts choices in any case', () => {
    expect(parse('consume', 't', '--format', 'JSON').flags.get('format')).toEqual(['json']);
  });

  test.each([
    [['consume', 't', '--form', 'x'], 'did you mean --from?'],
    [['consume', 't', '--max-messages', 'x'], '--max-messages must be a whole number, not "x"'],
    [['consume', 't', '--format', 'xml'], '--format must be one of value, key-value, json, raw'],
    [['consume'], 'consume needs TOPIC'],
    [['consume', 'a', 'b'], 'Unexpected argument "b"'],
    [['consume', 'a', '0'], 'Unexpected argument "0": did you mean --partition 0?'],
    [['produce', 't', '--delivery-timeout-ms', '0'], '--delivery-timeout-ms must be at least 1'],
    [['consume', 'a', '--max-messages'], 'The flag --max-messages needs a value: N'],
    [['consume', 'a', '--follow=1'], 'The flag --follow takes no value'],
    [['consume', 'a', '-g', 'x'], 'Unknown flag -g: did you mean --group?'],
    [['consume', 'a', '-follow'], 'Unknown flag -follow: did you mean --from or --follow or'],
    [['topic', 'create', 'a', '-p', '3'], 'Unknown flag -p: did you mean --partitions?'],
    [['topic', 'list', '-v'], 'Unknown flag -v: see walrus topic list --help'],
  ])('rejects %j', (words, message) => {
    expect(() => parse(...words)).toThrow(message);
  });

  test.each([
    [['consum', 't6'], 'Unknown command "consum": did you mean "consume"?'],
    [['topic', 'craete', 'a'], 'Unknown command "topic craete": did you mean "topic create"?'],
    [['topc', 'create', 'a'], 'Unknown command "topc create": did you mean "topic create"?'],
    [['sail', 'away'], 'Unknown command "sail": see walrus --help'],
  ])('unknownCommand() names what is wrong in %j', (words, message) => {
    expect(() => unknownCommand(COMMANDS, words)).toThrow(message);
  });

  test('withDateHint() shows the date format when a date was parsed as an offset', () => {
    const beyond = new WalrusError('OFFSET_OUT_OF_RANGE', 'Cannot go there');
    expect(withDateHint(beyond, '20260131')).toMatchObject({
      code: 'OFFSET_OUT_OF_RANGE',
      message: 'Cannot go there. To give a date, write 2026-01-31',
    });
    expect(withDateHint(beyond, '20261331')).toBe(beyond);
    expect(withDateHint(beyond, '17')).toBe(beyond);
  });

  test('accepts an age as an argument', () => {
    expect(parse('group', 'set-offsets', 'g', 't/0', '-10m').args).toEqual(['g', 't/0', '-10m']);
  });

  test('splits words as a shell does', () => {
    expect(splitWords(`put  t "a \\"b" 'c d'e ''`)).toEqual(['put', 't', 'a "b', 'c de', '']);
  });

  test('parses start positions, delimiters and addresses', () => {
    expect(startPosition('-10m', 1_000_000)).toEqual({ type: 'time', timestampMs: 400_000 });
    expect(startPosition('17', 0)).toEqual({ type: 'offset', offset: 17 });
    expect(() => startPosition('soon', 0)).toThrow('is not a position');
    expect(delimiterBytes('a\\n\\x00')).toEqual(Buffer.from('a\n\0'));
    expect(() => delimiterBytes('\\q')).toThrow('Unknown escape');
    expect(addressesOf(undefined, 'a:1, b:2')).toEqual(['a:1', 'b:2']);
    expect(addressesOf(undefined, undefined)).toEqual(DEFAULT_ADDRESSES);
    expect(() => addressesOf(['nine'], undefined)).toThrow('is not an address: give nine:9091');
    expect(() => addressesOf(['http://a:1/'], undefined)).toThrow('is not an address: give a:1');
  });

  test('rejects invalid addresses instead of using the default', () => {
    expect(() => parse('topic', 'list', '--addr', ',')).toThrow('--addr needs a value');
    expect(() => addressesOf(undefined, ',')).toThrow('"," contains no address');
    expect(addressesOf(undefined, '')).toEqual(DEFAULT_ADDRESSES);
  });

  test('derives --replication-factor and --ack-quorum from each other, or lists the valid pairs', () => {
    const of = (...flags: string[]) => replicationOf(parse('topic', 'create', 't', ...flags));
    expect(of()).toBeNull();
    expect(of('--replication-factor', '1')).toEqual({ replicationFactor: 1, ackQuorum: 1 });
    expect(of('--replication-factor', '5')).toEqual({ replicationFactor: 5, ackQuorum: 3 });
    expect(of('--ack-quorum', '2')).toEqual({ replicationFactor: 3, ackQuorum: 2 });
    expect(of('--replication-factor', '2')).toEqual({ replicationFactor: 3, ackQuorum: 2 });
    expect(() => of('--replication-factor', '6')).toThrow('must be 1/1, 3/2 or 5/3');
    expect(() => of('--replication-factor', '3', '--ack-quorum', '3')).toThrow(
      'with replication factor 3 and ack quorum 3: replication factor and ack quorum must be 1/1',
    );
  });

  test('shows progress in whole bytes and grammatical numbers', () => {
    expect(progressText({ records: 1, bytes: 12 }, 1.0006)).toBe('1 record, 12 B, 12 B/s');
    expect(progressText({ records: 0, bytes: 2500 }, 2)).toBe('0 records, 2.44 KiB, 1.22 KiB/s');
  });

  test('gives each kind of failure its exit code', () => {
    const codes = [
      'INVALID_CONFIG',
      'TOPIC_NOT_FOUND',
      'CONNECTION_FAILED',
      'TOPIC_EXISTS',
    ] as const;
    expect(codes.map((code) => exitCodeOf(new WalrusError(code, 'x')))).toEqual([2, 3, 4, 1]);
  });
});

test.each([
  ['with a byte-order mark', (text: string) => Buffer.from(`\uFEFF${text}`)],
  ['in UTF-16', (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le')],
])('walrus node reads a configuration file %s', async (_, save) => {
  const folder = mkdtempSync(path.join(os.tmpdir(), 'walrus-cli-'));
  const file = path.join(folder, 'walrus.json');
  writeFileSync(file, save('{"zone": "a", "dataDir": "/dätä"}\r\n'));
  const said = { out: '', err: '' };
  const streams = {
    out: (text: string) => void (said.out += text),
    err: (text: string) => void (said.err += text),
  };
  const { signal } = new AbortController();
  const line = ['node', '--config', file, '--print-config', '--json'];
  expect([await dispatch(line, { streams, signal }), said.err]).toEqual([0, '']);
  const source = `file ${file}`;
  const given = (JSON.parse(said.out) as { source: string }[]).filter(
    (each) => each.source === source,
  );
  expect(given).toEqual([
    { name: 'dataDir', value: '/dätä', source },
    { name: 'zone', value: 'a', source },
  ]);
  rmSync(folder, { recursive: true });
});

test('walrus node --print-config warns of an admin token that a node would reject', async () => {
  const folder = mkdtempSync(path.join(os.tmpdir(), 'walrus-cli-'));
  const file = path.join(folder, 'token');
  const warningsWith = async (token: string): Promise<string> => {
    writeFileSync(file, token);
    let warnings = '';
    const streams = { out: () => undefined, err: (text: string) => void (warnings += text) };
    const line = ['node', '--admin-token-file', file, '--print-config'];
    expect(await dispatch(line, { streams, signal: new AbortController().signal })).toBe(0);
    return warnings;
  };
  expect(await warningsWith('9c1f07b2e45ad836')).toMatch(/would not start.*32 random characters/);
  expect(await warningsWith('9c1f07b2e45ad8366b0e93f1a7c25d48')).toBe('');
  rmSync(folder, { recursive: true });
});

describe('Output', () => {
  function said(isTerminal: boolean, say: (output: Output) => void): string {
    let text = '';
    const add = (more: string): void => void (text += more);
    say(new Output({ out: add, err: add, isTerminal }, false));
    return text;
  }

  test('truncates very long names on a terminal, without padding other lines', () => {
    const name = 'x'.repeat(249);
    const show = (output: Output) =>
      output.table(
        [],
        [
          ['TOPIC', 'N'],
          [name, '1'],
          ['t', '2'],
        ],
      );
    expect(said(false, show).split('\n')).toEqual([
      `${'TOPIC'.padEnd(48)}  N`,
      `${name}  1`,
      `${'t'.padEnd(48)}  2`,
      '',
    ]);
    expect(said(true, show).split('\n')[1]).toBe(`${'x'.repeat(45)}...  1`);
  });

  test('gives a hint that fits the command', () => {
    const error = new WalrusError('OFFSET_OUT_OF_RANGE', 'It ends at 23');
    const hintOf = (name: string) =>
      said(false, (output) =>
        output.error(error, findCommand(commands, name.split(' '))?.command.hints),
      );
    expect(hintOf('consume')).toContain('give --from earliest');
    expect(hintOf('topic delete-records')).toBe('walrus: It ends at 23 (OFFSET_OUT_OF_RANGE)\n');
  });

  test('reports why writing to standard output failed', () => {
    const error = Object.assign(new Error('write ENOSPC'), { code: 'ENOSPC' });
    const text = said(false, (output) => output.error(outputFailure(error)));
    expect(text).toBe('walrus: Cannot write to standard output: no space is left there\n');
  });
});

describe('walrus dev', () => {
  test('rejects flags before it looks at the data', () => {
    expect(() => checkPorts(0, undefined)).toThrow('--nodes must be 1 to 9, not 0');
    expect(() => checkPorts(3, 99_999)).toThrow('--base-port must be 1 to 65511, not 99999');
  });

  test('leaves no directory behind when its ports are taken', async () => {
    const folder = mkdtempSync(path.join(os.tmpdir(), 'walrus-cli-'));
    const taken = new WalrusError('ADDRESS_IN_USE', 'taken');
    const cluster = new DevCluster({
      nodeFlags: [],
      topics: [],
      clientOptions: {},
      choosePorts: () => Promise.reject(taken),
      dataDir: path.join(folder, 'new'),
      isFresh: false,
      output: new Output({ out: () => undefined, err: () => undefined }, false),
      signal: new AbortController().signal,
    });
    await expect(cluster.run()).rejects.toBe(taken);
    expect(readdirSync(folder)).toEqual([]);
    rmSync(folder, { recursive: true });
  });
});

describe('completeLine()', () => {
  const source = {
    commands: COMMANDS,
    topics: () => Promise.resolve(['rtopic', 'other']),
    groups: () => Promise.resolve(['billing']),
    users: () => Promise.resolve(['alice']),
  };
  test.each([
    ['', ['dev ', 'topic ', 'exit ']],
    ['prod', ['produce ']],
    ['topic de', ['describe ', 'delete ', 'delete-records ']],
    ['topic  describe o', ['other ']],
    ['topic release-retention o', ['other ']],
    ['get rt', ['rtopic ']],
    ['get ', ['rtopic ', 'other ']],
    ['get rtopic ', []],
    ['segment list rtopic o', ['other ']],
    ['produce rtopic --de', ['--delay ', '--delimiter ', '--delivery-timeout-ms ']],
    ['produce --acks q', ['quorum ']],
    ['produce --acks quorum r', ['rtopic ']],
    ['consume --follow r', ['rtopic ']],
    ['consume rtopic --group ', ['billing ']],
    ['consume rtopic --group=b', ['--group=billing ']],
    ['produce --acks=q', ['--acks=quorum ']],
    ['consume --max-messages=', []],
    ['group describe b', ['billing ']],
    ['group set-offsets billing o', ['other ']],
    ['group set-offsets billing other e', ['earliest ']],
    ['consume rtopic --from la', ['latest ']],
    ['user delete a', ['alice ']],
    ['acl allow alice --gr', ['--group ']],
    ['completion z', ['zsh ']],
    ['exi', ['exit ']],
    ['nonsense ', []],
  ])('of "%s"', async (line, hits) => {
    const [found, replaced] = await completeLine(line, source);
    expect(found).toEqual(line === '' ? expect.arrayContaining(hits) : hits);
    expect(line.endsWith(replaced)).toBe(true);
  });
});

test('untilAborted() stops reading a silent stream as soon as the signal aborts', async () => {
  const abort = new AbortController();
  const stream = new PassThrough();
  stream.write('a');
  const seen: string[] = [];
  for await (const chunk of untilAborted(stream, abort.signal)) {
    seen.push(String(chunk));
    setImmediate(() => abort.abort());
  }
  expect(seen).toEqual(['a']);
});

describe('runPrompt()', () => {
  function start(run: (argv: readonly string[], signal: AbortSignal) => Promise<number>) {
    const input = new PassThrough();
    const output = new PassThrough();
    output.resume();
    const end = runPrompt({
      input,
      output,
      isTerminal: true,
      history: [],
      signal: new AbortController().signal,
      complete: (line) => Promise.resolve([[], line]),
      run,
    });
    return { input, end };
  }

  test('Ctrl-C clears a half-typed line and continues', async () => {
    const lines: string[] = [];
    const { input, end } = start((argv) => {
      lines.push(argv.join(' '));
      return Promise.resolve(0);
    });
    input.write('half typed\x03get t\r');
    input.write('exit\r');
    await end;
    expect(lines).toEqual(['get t']);
  });

  test('Ctrl-C ends the command that runs, and nothing else', async () => {
    const codes: number[] = [];
    const { input, end } = start(async (_argv, signal) => {
      const aborted = new Promise((resolve) => signal.addEventListener('abort', resolve));
      input.write('\x03');
      await aborted;
      codes.push(130);
      return 130;
    });
    input.write('consume t --follow\r');
    input.write('consume t --follow\r');
    input.write('exit\r');
    expect((await end).failure).toBe(130);
    expect(codes).toEqual([130, 130]);
  });
});

describe('RecordCutter', () => {
  test('splits records the same way for any chunk boundaries', () => {
    for (let size = 1; size <= 12; size += 1) {
      expect(cut('a\r\n\r\nb\rc\r\nend', size)).toEqual(['a', '', 'b\rc', 'end']);
      expect(cut('a\r\n', size)).toEqual(['a']);
      expect(cut('a\r\nb', size, true)).toEqual(['a\r\n', 'b']);
    }
    expect(cut('', 1)).toEqual([]);
  });

  test('rejects a record that is too large, also before its end', () => {
    expect(() => cut(`a\r\n${'x'.repeat(101)}`, 10)).toThrow(
      'Line 2 of a.txt is larger than the 100 bytes',
    );
    expect(() => cut(`${'x'.repeat(101)}\r\na`, 200)).toThrow('Line 1 of a.txt');
  });
});
