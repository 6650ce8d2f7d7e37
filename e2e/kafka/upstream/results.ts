/** What is kept of a run, and which work is left. Pure. */

/** The cluster that a test needs. Worker.java has the same record. */
export interface Profile {
  readonly nodes: number;
  readonly autoCreate: boolean;
  readonly partitions: number;
}

export interface Job {
  /** JUnit's id of a class, a method or one invocation. */
  readonly id: string;
  readonly profile: Profile;
  /** No other test runs beside it, and its topics keep their names. */
  readonly alone: boolean;
  /** Its tests that have a result already. */
  readonly skip?: readonly string[];
}

export interface Result extends Job {
  /** A deferred test must start over, with the result's `profile` and `alone`. */
  readonly status: 'passed' | 'failed' | 'not run' | 'deferred';
  /** The lines of the test at which it failed. */
  readonly lines: readonly number[];
  readonly detail: string;
}

/** A line of the journal: a result, or the end of a job. */
export type Entry = Result | { readonly finished: string };

export interface LatestResult extends Result {
  readonly attempts: number;
}

/** Shortens JUnit's id to `Class.method#invocation`. */
export function testName(id: string): string {
  const type = /(\w+)\]/.exec(id.slice(id.indexOf('class:')))?.[1] ?? id;
  const method = /(?:method|template):(\w+)/.exec(id)?.[1];
  return `${type}${method === undefined ? '' : `.${method}`}${/#\d+/.exec(id)?.[0] ?? ''}`;
}

/** A deferred class or method gets no result of its own: it is done once its tests have run. */
export function latestResults(journal: readonly Entry[]): LatestResult[] {
  const latest = new Map<string, LatestResult>();
  for (const entry of journal) {
    if ('finished' in entry) {
      if (latest.get(entry.finished)?.skip !== undefined) latest.delete(entry.finished);
      continue;
    }
    for (const [id, parent] of latest) {
      if (parent.status === 'deferred' && entry.id.startsWith(`${id}/`))
        latest.set(id, { ...parent, skip: [...(parent.skip ?? []), entry.id] });
    }
    const before = latest.get(entry.id)?.attempts ?? 0;
    latest.set(entry.id, { ...entry, attempts: before + (entry.status === 'deferred' ? 0 : 1) });
  }
  return [...latest.values()];
}

/** Lists the unfinished jobs, the deferred tests, and those that get another attempt. */
export function dueJobs(
  jobs: readonly Job[],
  journal: readonly Entry[],
  isRetried: (result: LatestResult) => boolean,
): Job[] {
  const finished = new Set(journal.flatMap((entry) => ('finished' in entry ? entry.finished : [])));
  const results = latestResults(journal);
  const ids = results.map(({ id }) => id);
  const unfinished = jobs
    .filter(({ id }) => !finished.has(id) && !ids.includes(id))
    .map((job) => ({ ...job, skip: ids.filter((id) => id.startsWith(job.id)) }));
  const repeated = results.flatMap((result) => {
    if (result.status === 'deferred') return result;
    return isRetried(result) ? { ...result, alone: true } : [];
  });
  return [...unfinished, ...repeated];
}
