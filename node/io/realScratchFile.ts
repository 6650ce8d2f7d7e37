/** A file that is unlinked as soon as it is open, so that a crash leaves nothing of its content. */
import fs from 'node:fs/promises';
import type { ScratchFile } from '../../base/system/scratchFile.ts';
import { diskError } from './diskErrors.ts';

const OWNER_ONLY = 0o600;

export class RealScratchFile implements ScratchFile {
  readonly #path: string;
  #opened: Promise<fs.FileHandle> | null = null;

  constructor(path: string) {
    this.#path = path;
  }

  write(parts: readonly Uint8Array[], position: number): Promise<void> {
    const sizeBytes = parts.reduce((sum, { length }) => sum + length, 0);
    return this.#move('write', sizeBytes, async (file) => {
      return (await file.writev([...parts], position)).bytesWritten;
    });
  }

  read(into: Uint8Array, position: number): Promise<void> {
    return this.#move('read', into.length, async (file) => {
      return (await file.read(into, 0, into.length, position)).bytesRead;
    });
  }

  async clear(): Promise<void> {
    const opened = this.#opened;
    this.#opened = null;
    // Nobody needs the content any more, and the next write opens a new file.
    await opened?.then((file) => file.close()).catch(() => undefined);
  }

  async #move(
    verb: string,
    sizeBytes: number,
    move: (file: fs.FileHandle) => Promise<number>,
  ): Promise<void> {
    const movedBytes = await (this.#opened ??= this.#open()).then(move).catch((cause: unknown) => {
      throw diskError(verb, this.#path, { cause });
    });
    if (movedBytes < sizeBytes)
      throw diskError(verb, this.#path, { reason: `only ${movedBytes} of ${sizeBytes} bytes` });
  }

  async #open(): Promise<fs.FileHandle> {
    const file = await fs.open(this.#path, 'w+', OWNER_ONLY);
    try {
      await fs.unlink(this.#path);
      return file;
    } catch (error) {
      await file.close();
      throw error;
    }
  }
}
