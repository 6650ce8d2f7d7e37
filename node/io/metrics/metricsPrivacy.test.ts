import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { Gauge, Registry } from 'prom-client';
import { readAdminTokens } from '../../../client/io/adminToken.ts';
import { deriveMetricsToken } from '../../../client/io/metricsToken.ts';
import { NAMING_LABELS, createMetricsFilter } from './metricsPrivacy.ts';

const PRESENT = '5be1c07a93d24f68b0a7e3c19d4f2a86';
const NEXT = '9f2c41d07be3a8565c10e4fd72b9a3c8';
const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-metrics-'));
const adminTokenFile = path.join(folder, 'token');
fs.writeFileSync(adminTokenFile, `${NEXT}\n${PRESENT}\n`);
const ENFORCED = {
  accessControl: 'on',
  clientAuthentication: 'optional',
  tlsClientCertificates: 'none',
  adminTokenFile,
} as const;

afterAll(() => fs.rmSync(folder, { recursive: true }));

/** Each row is a group and a topic, and its value is its position. */
function expose(...rows: readonly (readonly [string, string])[]): Promise<string> {
  const registry = new Registry();
  const labelNames = ['group', 'topic', 'state'];
  const gauge = new Gauge({ name: 'lag', help: 'Lag', labelNames, registers: [registry] });
  rows.forEach(([group, topic], index) => gauge.set({ group, topic, state: 'open' }, index));
  return registry.metrics();
}

test('a scraper without a token gets every series, with one pseudonym for each name', async () => {
  const text = await expose(
    ['payroll', 'salaries'],
    ['payroll', 'bonuses'],
    ['$text', '(other topics)'],
    ['secret",state="secret\\', 'salaries'],
  );
  const numbers = new Map<string, number>();
  const seen = createMetricsFilter(ENFORCED)(text, {}).replace(/hidden-[0-9a-f]{16}/g, (name) => {
    numbers.set(name, numbers.get(name) ?? numbers.size);
    return `#${numbers.get(name)}`;
  });
  expect(seen.trim().split('\n').slice(2)).toEqual([
    'lag{group="#0",topic="#1",state="open"} 0',
    'lag{group="#0",topic="#2",state="open"} 1',
    'lag{group="$text",topic="(other topics)",state="open"} 2',
    'lag{group="#3",topic="#1",state="open"} 3',
  ]);
});

test.each([
  [{}, deriveMetricsToken(PRESENT), true],
  [{}, deriveMetricsToken(NEXT), true],
  [{}, PRESENT, true],
  [{}, deriveMetricsToken('former'), false],
  [{ adminTokenFile: '' }, deriveMetricsToken(''), false],
  [{ adminTokenFile: '' }, '', false],
  [{ accessControl: 'log' }, '', true],
  [{ accessControl: 'off', clientAuthentication: 'required' }, '', false],
  [{ accessControl: 'off', tlsClientCertificates: 'required' }, '', false],
] as const)('with %j, the token "%s" shows names: %s', async (settings, token, isShown) => {
  const filter = createMetricsFilter({ ...ENFORCED, ...settings });
  const seen = filter(await expose(['payroll', 'salaries']), { authorization: `Bearer ${token}` });
  expect(/payroll|salaries/.test(seen)).toBe(isShown);
});

test("the manual's command derives the same token", () => {
  // printf 'walrus-metrics:%s' present | sha256sum
  expect(deriveMetricsToken('present')).toBe(
    '165f2b767be284b67c37ef87c7247a843535d7bc2fc4a59b8e1480dadb72f46d',
  );
});

test.each([
  ['a plain file', Buffer.from(`${PRESENT}\n`)],
  ['CRLF line ends', Buffer.from(`# rotated\r\n\r\n${PRESENT}\r\n${NEXT}\r\n`)],
  ['spaces', Buffer.from(`  # rotated\n \n ${PRESENT} `)],
  ['a byte-order mark', Buffer.from(`\ufeff${PRESENT}\n`)],
  ['UTF-16', Buffer.from(`\ufeff${PRESENT}\r\n`, 'utf16le')],
])("the manual's command reads the same token as a node from %s", (_, content) => {
  const file = path.join(folder, 'admin-token');
  fs.writeFileSync(file, content);
  const command = /^token=.*/m.exec(fs.readFileSync('docs/monitoring.md', 'utf8'))?.[0] ?? '';
  const printed = execFileSync('sh', ['-c', `${command}; printf %s "$token"`], { cwd: folder });
  expect([printed.toString(), readAdminTokens(file)[0]]).toEqual([PRESENT, PRESENT]);
});

test('every label of a node is either hidden or known to name nothing of a user', () => {
  const harmless =
    'cause code direction kind limit mirror outcome port protocol reason role state type version';
  const rows =
    fs.readFileSync('docs/reference/metrics.md', 'utf8').match(/^\| `walrus_(?!operator).*/gm) ??
    [];
  const labels = new Set(rows.flatMap((row) => row.split('|')[3]?.match(/\w+/g) ?? []));
  expect(labels).toEqual(new Set([...NAMING_LABELS, ...harmless.split(' ')]));
});
