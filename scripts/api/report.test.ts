import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { expect, test } from '@jest/globals';
import ts from 'typescript';
import { compileDeclarations, reportEntry } from './report.ts';

const FILES = {
  'index.ts': `
    export { open, Failure } from './store.ts';
    export type { Store as Log } from './store.ts';`,
  'store.ts': `
    interface Options {
      /** A comment. */
      readonly size?: number;
      /** @deprecated Use \`size\`. */
      readonly bytes?: number;
    }
    interface Engine { readonly secret: number }
    interface Files { readonly count: number }
    const KEY = Symbol();
    export class Failure {
      constructor(code: 'A' | 'B') {}
    }
    export class Store {
      /** @deprecated Internal. */
      readonly engine?: Engine;
      readonly #files: Files;
      constructor(files: Files) { this.#files = files; }
      static from(files: Files) { return new Store(files); }
      [KEY](): Files { return this.#files; }
      count() { return this.#files.count; }
    }
    export function open(options: Options): Store { return new Store({ count: 0 }); }
    export function unexported(): void {}`,
};

const REPORT = `export { Failure };
export type { Store as Log };
export { open };

class Failure {
    constructor(code: 'A' | 'B');
}

interface Options {
    readonly size?: number;
    // @deprecated
    readonly bytes?: number;
}

class Store {
    // @deprecated
    readonly engine?: Engine;
    count(): number;
}

function open(options: Options): Store;`;

test('reportEntry() has the exports and the types behind them, but no internals', () => {
  using folder = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'walrus-api-'));
  for (const [name, text] of Object.entries(FILES))
    fs.writeFileSync(path.join(folder.path, name), text);
  const entry = path.join(folder.path, 'index.ts');
  const program = compileDeclarations([entry], {
    target: ts.ScriptTarget.ES2024,
    lib: ['lib.es2015.d.ts'],
    types: [],
    allowImportingTsExtensions: true,
  });
  expect(reportEntry(program, entry)).toBe(REPORT);
});
