/** What `.ci/verify` and `.ci/explore` remember between runs, in a checkout's `.cache/ci/`. */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';

/** A JSON file of items by name, the least recently written first. */
export class RecordFile<Item> {
  readonly #file: string;

  constructor(root: string, name: string) {
    this.#file = path.join(root, '.cache', 'ci', `${name}.json`);
  }

  read(): Map<string, Item> {
    if (!fs.existsSync(this.#file)) return new Map();
    return new Map(JSON.parse(fs.readFileSync(this.#file, 'utf8')) as [string, Item][]);
  }

  put(name: string, item: Item): void {
    const items = this.read();
    items.delete(name);
    this.#write(items.set(name, item));
  }

  /** @returns Whether it was there. */
  remove(name: string): boolean {
    const items = this.read();
    const wasThere = items.delete(name);
    this.#write(items);
    return wasThere;
  }

  /** An interruption leaves the old file or the new one. */
  #write(items: ReadonlyMap<string, Item>): void {
    fs.mkdirSync(path.dirname(this.#file), { recursive: true });
    const temporary = `${this.#file}.tmp`;
    fs.writeFileSync(temporary, JSON.stringify([...items]), { flush: true });
    fs.renameSync(temporary, this.#file);
  }
}

/** Names the current commit, with a `+` if a file differs from it. */
export function describeCommit(root: string): string {
  const args = ['describe', '--always', '--abbrev=8', '--exclude=*', '--dirty=+'];
  return execFileSync('git', args, { cwd: root, encoding: 'utf8' }).trim();
}
