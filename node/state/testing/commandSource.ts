/**
 * Random commands as many proposers would send them: each is made from the state as it is now,
 * waits for a random time in which others overtake it, and may come twice. So expectations are
 * often stale, closes race with recoveries, and nodes restart between a plan and its arrival.
 */
import { assertDefined } from '../../../base/assert.ts';
import { between, chance } from '../../../base/system/random.ts';
import type { Random } from '../../../base/system/random.ts';
import type { Command } from '../commands.ts';
import type { IndexedMetadata } from '../mutableMetadata.ts';
import { CommandGenerator } from './commandGenerator.ts';

const WAITING = 12;

export class CommandSource {
  readonly #random: Random;
  readonly #generator: CommandGenerator;
  readonly #waiting: Command[] = [];

  constructor(random: Random, state: IndexedMetadata) {
    this.#random = random;
    this.#generator = new CommandGenerator(random, state);
  }

  /** The next command to arrive. */
  next(): Command {
    while (this.#waiting.length < WAITING) this.#waiting.push(this.#generator.generate());
    const at = chance(this.#random, 0.4) ? WAITING - 1 : between(this.#random, 0, WAITING - 1);
    const command = assertDefined(this.#waiting[at], 'A command must wait');
    if (!chance(this.#random, 0.1)) this.#waiting.splice(at, 1);
    return command;
  }
}
