/** Writes the results beside other products into bench/peers/README.md. */
import fs from 'node:fs';
import path from 'node:path';
import type { ContestResult, Side } from './run.ts';
import { shortNumber } from './stats.ts';
import { barChart } from './svg.ts';
import type { Bar, BarGroup } from './svg.ts';
import { showContests } from './peers/table.ts';

const PLOTS = [
  { file: 'plots/peers-rates.svg', title: 'Records a second: more is better', isOfRates: true },
  { file: 'plots/peers-latencies.svg', title: 'Latency: less is better', isOfRates: false },
];

/** What a run has found. */
export interface PeerResults {
  readonly contests: readonly ContestResult[];
  readonly notes: readonly string[];
  /** The day, the machine and the command. */
  readonly setting: string;
}

/** Replaces what is between the markers. @throws {Error} when one is missing. */
export function replaceMarked(document: string, content: string, name = 'peers'): string {
  const first = `<!-- ${name}: begin -->`;
  const last = `<!-- ${name}: end -->`;
  const begin = document.indexOf(first);
  const end = document.indexOf(last, begin);
  if (begin < 0 || end < 0) throw new Error(`a document lacks ${first} or ${last}`);
  return `${document.slice(0, begin)}${first}\n\n${content.trim()}\n\n${document.slice(end)}`;
}

/** Replaces a marked part of a file with these paragraphs. */
export function rewriteMarked(file: string, name: string, paragraphs: readonly string[]): void {
  fs.writeFileSync(
    file,
    replaceMarked(fs.readFileSync(file, 'utf8'), paragraphs.join('\n\n'), name),
  );
}

/**
 * @param root - Of the repository.
 * @returns the files that it has written: none if nothing was measured.
 */
export function writeDocuments(root: string, results: PeerResults): string[] {
  const { notes, setting } = results;
  const contests = results.contests.filter(({ comparisons }) => comparisons.length > 0);
  if (contests.length === 0) return [];
  const files = new Map<string, string>();
  const pictures: string[] = [];
  for (const { file, title, isOfRates } of PLOTS) {
    const groups = contests.filter(({ figure }) => (figure === 'rate') === isOfRates).map(groupOf);
    if (groups.length === 0) continue;
    files.set(`bench/peers/${file}`, barChart(`${title}. Each group has its own scale.`, groups));
    pictures.push(`![${title}](${file})`);
  }
  const section = [`${setting}:`, showContests(contests, notes).trim(), ...pictures].join('\n\n');
  const page = 'bench/peers/README.md';
  files.set(page, replaceMarked(fs.readFileSync(path.join(root, page), 'utf8'), section));
  for (const [file, content] of files) {
    fs.mkdirSync(path.dirname(path.join(root, file)), { recursive: true });
    fs.writeFileSync(path.join(root, file), content);
  }
  return [...files.keys()];
}

/** The figure that an item is about. */
function barOf(label: string, side: Side, figure: ContestResult['figure']): Bar {
  const value = figure === 'rate' ? side.rate.median : (side[figure] ?? NaN);
  return { label, value, text: `${shortNumber(value)}${figure === 'rate' ? '/s' : ' ms'}` };
}

function titleOf({ title, figure }: ContestResult): string {
  return figure === 'rate' ? title : `${title}, ${figure.replace('Ms', '')}`;
}

function groupOf(contest: ContestResult): BarGroup {
  const { comparisons, figure } = contest;
  const [only, second] = comparisons;
  return {
    // Several items may have the same load, each beside one peer.
    title: only && !second ? `${titleOf(contest)}, beside ${only.baselineName}` : titleOf(contest),
    bars: [
      ...comparisons.slice(0, 1).map(({ subject }) => barOf('Walrus', subject, figure)),
      ...comparisons.map(({ baselineName, baseline }) => barOf(baselineName, baseline, figure)),
    ],
  };
}
