/** What every service is built from. Front ends can reach neither part. */
import type { Guard } from '../security/guard.ts';
import type { Backend } from './backend.ts';

export class Service {
  protected readonly backend: Backend;
  protected readonly guard: Guard;

  constructor(backend: Backend, guard: Guard) {
    this.backend = backend;
    this.guard = guard;
  }
}
