/** Files with credentials, which other users of the machine must not read. */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';

/** Lasts until `remove`. */
export class PrivateFiles {
  /** Only its owner may enter it. */
  readonly #folder = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-'));

  /** @returns the file's path. */
  write(name: string, text: string): string {
    const file = path.join(this.#folder, name);
    fs.writeFileSync(file, text, { mode: 0o600 });
    return file;
  }

  remove(): void {
    fs.rmSync(this.#folder, { recursive: true, force: true });
  }
}
