/**
 * Hunts planted bugs. Each runs in a process of its own, because it is planted while modules are
 * loaded. Every seed that fails with a bug is repeated without it. If it fails then too, it has
 * found a real bug: that is reported, and fails the hunt.
 */
import { isFoundBy } from './bugs/index.ts';
import type { PlantedBug } from './bugs/types.ts';
import { distribute } from './jobs.ts';
import { CRASH } from './properties.ts';
import { describeRun } from './report.ts';
import type { SeedRunner, SeedTask } from './seedWorker.ts';

/** How often a measurement must find each bug, and after how many seeds it gives up. */
const MEASURED_FINDS = 5;
const MEASURED_SEEDS_MAX = 400;

export interface HuntOptions {
  readonly jobs: number;
  /** Creates a runner with this bug planted, or with the code as it is. */
  readonly createRunner: (bug?: string) => SeedRunner;
  readonly print: (line: string) => void;
}

/** A seed that breaks a property only with the planted bug. */
interface Find {
  readonly property: string;
  readonly seed: number;
}

/** Which seeds to try, and how to show what they have found. */
interface Goal {
  readonly headings: readonly string[];
  readonly findCount: number;
  seeds(bug: PlantedBug): Iterable<number>;
  cells(bug: PlantedBug, finds: readonly Find[]): string[];
}

/** Finds each bug once: with its known seed, or else with the seeds from 1 to its limit. */
export const FIND: Goal = {
  headings: ['seed', 'within'],
  findCount: 1,
  seeds: ({ knownSeed = 1, seeds }) => new Set([knownSeed, ...seedsUpTo(seeds)]),
  cells({ knownSeed, seeds }, [find]) {
    const isStale = knownSeed !== undefined && find?.seed !== knownSeed;
    const note = isStale ? `(known seed ${knownSeed} is stale)` : '';
    return [String(find?.seed ?? '-'), String(seeds), note];
  },
};

/** Finds each bug several times, and shows how many seeds that takes. */
export const MEASURE: Goal = {
  headings: ['mean seeds', 'bound', 'found at'],
  findCount: MEASURED_FINDS,
  seeds: () => seedsUpTo(MEASURED_SEEDS_MAX),
  cells({ seeds }, finds) {
    const tried = finds[MEASURED_FINDS - 1]?.seed ?? MEASURED_SEEDS_MAX;
    const mean = finds.length === 0 ? '-' : (tried / finds.length).toFixed(1);
    return [mean, String(seeds), finds.map(({ seed }) => seed).join(' ')];
  },
};

export class Hunt {
  readonly #goal: Goal;
  readonly #options: HuntOptions;
  /** Whether a run passes without a bug. Many bugs are found by the same run. */
  readonly #cleanRuns = new Map<string, Promise<boolean>>();
  readonly #problems: string[] = [];

  constructor(goal: Goal, options: HuntOptions) {
    this.#goal = goal;
    this.#options = options;
  }

  /** Prints a table. Returns whether every bug was found, and nothing else. */
  async run(bugs: readonly PlantedBug[]): Promise<boolean> {
    const { jobs, createRunner, print } = this.#options;
    print(formatRow(['bug', 'rule', 'found by', ...this.#goal.headings]));
    const cleanRunners = Array.from({ length: jobs }, () => createRunner());
    await distribute(bugs, cleanRunners, async (bug, clean) => {
      const planted = createRunner(bug.name);
      const finds = await this.#search(bug, planted, clean).finally(() => planted.stop());
      const foundBy = [...new Set(finds.map(({ property }) => property))].join('+') || 'NOT FOUND';
      print(formatRow([bug.name, bug.rule, foundBy, ...this.#goal.cells(bug, finds)]));
    });
    print(this.#problems.join('\n') || 'every bug was found');
    return this.#problems.length === 0;
  }

  async #search(bug: PlantedBug, planted: SeedRunner, clean: SeedRunner): Promise<Find[]> {
    const finds: Find[] = [];
    const others = new Set<string>();
    for (const seed of this.#goal.seeds(bug)) {
      const task = { seed, focus: bug.focus };
      const result = await planted.run(task);
      if (result.failure === null || !(await this.#passesWithoutBug(task, clean))) continue;
      const { property } = result.failure;
      if (property === CRASH) {
        this.#options.print(describeRun(result, { bug: bug.name, focus: bug.focus }));
        this.#problems.push(`CRASHED: ${bug.name} breaks the program instead of its rule`);
        break;
      }
      if (isFoundBy(bug, property)) finds.push({ seed, property });
      else others.add(property);
      if (finds.length === this.#goal.findCount) break;
    }
    const instead = others.size === 0 ? '' : `; its runs fail with ${[...others].join(', ')}`;
    if (finds.length === 0) this.#problems.push(`NOT FOUND: ${bug.name}${instead}`);
    return finds;
  }

  #passesWithoutBug(task: SeedTask, clean: SeedRunner): Promise<boolean> {
    const name = `seed ${task.seed} of ${task.focus ?? 'any scenario'}`;
    const runAndReport = async (): Promise<boolean> => {
      const result = await clean.run(task);
      if (result.failure === null) return true;
      this.#options.print(describeRun(result, task));
      this.#problems.push(`FAILED without a planted bug: ${name}`);
      return false;
    };
    return this.#cleanRuns.getOrInsertComputed(name, runAndReport);
  }
}

function seedsUpTo(last: number): number[] {
  return Array.from({ length: last }, (_, index) => index + 1);
}

function formatRow([name = '', rule = '', property = '', ...rest]: readonly string[]): string {
  const texts = [
    name.padEnd(26),
    rule.padEnd(17),
    property.padEnd(34),
    ...rest.map((text) => text.padEnd(11)),
  ];
  return texts.join(' ').trimEnd();
}
