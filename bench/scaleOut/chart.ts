/** Each node's load over time as SVG: a column for each product, on the same scales. Pure. */
import { svgDocument, svgText } from '../svg.ts';
import { type Interval, NODES_AFTER, NODES_BEFORE, type Timeline } from './timeline.ts';

const LEFT = 48;
const TOP = 56;
const PLOT_WIDTH = 380;
const PLOT_HEIGHT = 140;
const COLUMN_WIDTH = PLOT_WIDTH + LEFT;
const ROW_HEIGHT = PLOT_HEIGHT + 54;
const TICK_SECONDS = 30;
const OLD_COLOR = '#8c959f';
const NEW_COLOR = '#218bff';
const TITLE = 'Three nodes (grey) are joined by three more (blue), which start at 0 s';
const ROWS = [
  { key: 'producedMegabytesPerSecond', title: 'from producers, MB/s' },
  { key: 'cpuPercent', title: 'CPU, % of a core' },
] as const;

interface Plot {
  readonly left: number;
  readonly top: number;
  readonly key: (typeof ROWS)[number]['key'];
  /** Of all products, for the scales. */
  readonly all: readonly Interval[];
}

export function drawTimelines(timelines: readonly Timeline[]): string {
  const all = timelines.flatMap(({ intervals }) => intervals);
  const shapes = ROWS.flatMap(({ key, title }, row) =>
    timelines.flatMap(({ name, intervals }, column) => {
      const left = LEFT + column * COLUMN_WIDTH;
      const top = TOP + row * ROW_HEIGHT;
      const heading = svgText(left, top - 10, `${name}: ${title}`, ' class="head"');
      return [heading, ...drawPlot(intervals, { left, top, key, all })];
    }),
  );
  const width = timelines.length * COLUMN_WIDTH + LEFT / 2;
  const height = TOP / 2 + ROWS.length * ROW_HEIGHT;
  return svgDocument(TITLE, { width, height }, [svgText(LEFT, 22, TITLE), ...shapes]);
}

function drawPlot(intervals: readonly Interval[], { left, top, key, all }: Plot): string[] {
  const first = Math.min(...all.map(({ atSeconds }) => atSeconds));
  const last = Math.max(...all.map(({ atSeconds }) => atSeconds));
  const highest = Math.ceil(10 * Math.max(...all.flatMap((each) => each[key]))) / 10;
  const toX = (seconds: number): number =>
    Math.round(left + (PLOT_WIDTH * (seconds - first)) / (last - first));
  const toY = (value: number): number => Math.round(top + PLOT_HEIGHT * (1 - value / highest));
  const shapes = [0, highest / 2, highest].flatMap((value) => [
    `<path d="M${left} ${toY(value)}h${PLOT_WIDTH}" stroke="${OLD_COLOR}" opacity=".3"/>`,
    svgText(left - 6, toY(value) + 4, String(value), ' text-anchor="end"'),
  ]);
  for (let seconds = 0; seconds <= last; seconds += TICK_SECONDS)
    shapes.push(svgText(toX(seconds), toY(0) + 16, `${seconds} s`, ' text-anchor="middle"'));
  for (let node = 0; node < NODES_AFTER; node += 1) {
    const points = intervals.map((each) => `${toX(each.atSeconds)},${toY(each[key][node] ?? 0)}`);
    const color = node < NODES_BEFORE ? OLD_COLOR : NEW_COLOR;
    shapes.push(
      `<polyline points="${points.join(' ')}" fill="none" stroke="${color}" stroke-width="1.5"/>`,
    );
  }
  return shapes;
}
