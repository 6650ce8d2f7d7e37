/** Makes chosen calls of a disk and its files fail with the system's errors. */
import { WalrusError } from '../../../base/errors.ts';
import type { Disk } from '../../../base/system/disk.ts';

export type Errno = 'EIO' | 'ENOSPC' | 'EMFILE';

const CALLS_BY_ERRNO: Record<Errno, RegExp> = {
  EIO: /./,
  ENOSPC: /^(write|create|rename)$/,
  EMFILE: /^(open|create|list|syncDirectory)$/,
};

export class FaultyDisk {
  readonly disk: Disk;
  #fault = { errno: 'EIO' as Errno, after: 0, count: 0 };

  constructor(disk: Disk) {
    this.disk = this.#wrap(disk);
  }

  /** Of the calls that can have this error, `after` succeed, and then `count` fail. */
  fail(errno: Errno, after: number, count = 1): void {
    this.#fault = { errno, after, count };
  }

  /** Returns whether a failure was still to come. */
  heal(): boolean {
    const wasDue = this.#fault.count > 0;
    this.#fault.count = 0;
    return wasDue;
  }

  #draw(call: string): WalrusError | null {
    const fault = this.#fault;
    const { errno } = fault;
    if (fault.count === 0 || !CALLS_BY_ERRNO[errno].test(call) || (fault.after -= 1) >= 0)
      return null;
    fault.count -= 1;
    const code = errno === 'ENOSPC' ? 'DISK_FULL' : 'DISK_FAILED';
    return new WalrusError(code, `Cannot ${call}: ${errno}`, { details: { errno } });
  }

  #wrap<Target extends object>(target: Target): Target {
    return new Proxy(target, {
      get: (_, name: string) => {
        const member: unknown = Reflect.get(target, name);
        if (typeof member !== 'function' || Object.hasOwn(target, name)) return member;
        return (...args: unknown[]): unknown => {
          const error = this.#draw(name);
          if (error && name !== 'syncAsync') throw error;
          const done = args[0] as (error: WalrusError) => void;
          const result: unknown = member.apply(target, error ? [() => done(error)] : args);
          return name === 'open' || name === 'create' ? this.#wrap(result as object) : result;
        };
      },
    });
  }
}
