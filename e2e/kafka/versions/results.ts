/** What each client has suffered on each side, as `results.json` records it. */
import fs from 'node:fs';
import path from 'node:path';

export const STEPS = ['restart', 'kill', 'scale-out', 'decommission'] as const;
export const RUNNABLE_SIDES = ['walrus', 'kafka'] as const;
/** What 0.7.0 has shown stays as a second baseline. */
export const SIDES = [...RUNNABLE_SIDES, '0.7.0'] as const;

export type Step = (typeof STEPS)[number];
export type SideName = (typeof RUNNABLE_SIDES)[number];
/**
 * Of a producer: an acknowledged record is `lost`, a record is `duplicated`, or a send has
 * `failed`. Of a consumer: its loop has `crashed`, it has `skipped` a record, or it leaves new ones
 * `uncommitted`. `stalled`: no new record gets through some partition.
 */
export type Symptom =
  | 'lost'
  | 'duplicated'
  | 'failed'
  | 'crashed'
  | 'stalled'
  | 'uncommitted'
  | 'skipped';
export type Symptoms = Readonly<Partial<Record<Step, readonly Symptom[]>>>;
export type Results = Readonly<Record<(typeof SIDES)[number], Readonly<Record<string, Symptoms>>>>;

const FILE = path.join(import.meta.dirname, 'results.json');

export function readResults(): Results {
  return JSON.parse(fs.readFileSync(FILE, 'utf8')) as Results;
}

/** Most symptoms need unlucky timing, so a run adds to what earlier ones have seen. */
export function recordResults(side: SideName, seen: Readonly<Record<string, Symptoms>>): void {
  const results = readResults();
  const merged = Object.entries(seen).map(([name, symptoms]): [string, Symptoms] => {
    const all = STEPS.map((step): [Step, Symptom[]] => {
      const earlier = results[side][name]?.[step] ?? [];
      return [step, [...new Set([...earlier, ...(symptoms[step] ?? [])])].sort()];
    });
    return [name, Object.fromEntries(all.filter(([, each]) => each.length > 0))];
  });
  const updated = { ...results, [side]: { ...results[side], ...Object.fromEntries(merged) } };
  fs.writeFileSync(FILE, `${JSON.stringify(updated, null, 2)}\n`);
}

export function formatSymptoms(symptoms: Symptoms): string {
  const parts = STEPS.flatMap((step) => {
    const own = symptoms[step] ?? [];
    return own.length === 0 ? [] : `${step}: ${own.join(', ')}`;
  });
  return parts.length === 0 ? 'none' : parts.join('; ');
}
