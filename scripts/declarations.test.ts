import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { keepDeclarations } from './declarations.ts';

let folder: string;
beforeEach(() => {
  folder = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-declarations-'));
});
afterEach(() => {
  fs.rmSync(folder, { recursive: true });
});

test('keeps the declarations that the entry points need, and imports only existing files', () => {
  const files = {
    'client/index.d.ts': `import type { A } from '../base/a.ts';\nexport type { B } from "./b.ts";\n`,
    'client/b.d.ts': `export type B = import('../base/c.ts').C | import('node:fs').Stats;\n`,
    'base/a.d.ts': `import type { B } from '../client/b.ts';\nexport type A = B;\n`,
    'base/c.d.ts': 'export type C = 1;\n',
    'base/useless.d.ts': `import 'express';\n`,
    'base/useless.js': '',
  };
  for (const [name, text] of Object.entries(files)) {
    fs.mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
    fs.writeFileSync(path.join(folder, name), text);
  }
  keepDeclarations(folder, [path.join(folder, 'client', 'index.d.ts')]);
  const read = (name: string): string => fs.readFileSync(path.join(folder, name), 'utf8');
  expect(fs.readdirSync(path.join(folder, 'base')).sort()).toEqual([
    'a.d.ts',
    'c.d.ts',
    'useless.js',
  ]);
  expect(read('client/index.d.ts')).toBe(
    `/// <reference types="node" />\nimport type { A } from '../base/a.js';\nexport type { B } from "./b.js";\n`,
  );
  expect(read('client/b.d.ts')).toContain(`import('../base/c.js').C | import('node:fs')`);
});
