/** The ratios to Kafka as SVG. It has its own background, so it is readable on any page. Pure. */
import type { Comparison } from './comparisons.ts';

/** A column of bars. All panels have the same rows. */
interface Panel {
  readonly title: string;
  readonly comparisons: readonly Comparison[];
}

const MARGIN = 16;
const LABELS_WIDTH = 330;
const PANEL_WIDTH = 270;
const BAR_WIDTH_MAX = 90;
const BAR_HEIGHT = 12;
const LINE_HEIGHT = 20;
const ROWS_TOP = 80;
const STYLE = `text{font:12px system-ui,sans-serif;fill:#24292f}.head{font-weight:600}line{stroke:#8c959f}
.back{fill:#fff}.stripe{fill:#f6f8fa}.Walrus{fill:#0969da}.Kafka{fill:#bc4c00}.level{fill:#8c959f}
@media(prefers-color-scheme:dark){text{fill:#e6edf3}.back{fill:#0d1117}.stripe{fill:#161b22}.Walrus{fill:#58a6ff}.Kafka{fill:#f0883e}}`;
const LEGEND = 'Times as fast as Kafka, on a logarithmic scale. Grey bars are level.';

/** The panels share a logarithmic scale, so a loss is as long as a win by the same factor. */
export function ratioChart(title: string, panels: readonly Panel[]): string {
  const labels = panels[0]?.comparisons.map(({ row }) => row.title) ?? [];
  const width = LABELS_WIDTH + PANEL_WIDTH * panels.length;
  const height = topOf(labels.length + 1) + MARGIN;
  const doublings = panels
    .flatMap(({ comparisons }) => comparisons.map(({ ratio }) => Math.abs(Math.log2(ratio))))
    .filter(Number.isFinite);
  const doublingWidth = BAR_WIDTH_MAX / Math.max(1, ...doublings);
  const shapes = [
    `<rect class="back" width="${width}" height="${height}" rx="6"/>`,
    svgText(MARGIN, MARGIN + BAR_HEIGHT, title, ' class="head"'),
    svgText(MARGIN, height - MARGIN, LEGEND),
  ];
  for (const [index, label] of labels.entries()) {
    if (index % 2 === 0) {
      shapes.push(
        `<rect class="stripe" y="${topOf(index)}" width="${width}" height="${LINE_HEIGHT}"/>`,
      );
    }
    shapes.push(svgText(MARGIN, baselineOf(index), label));
  }
  for (const [index, panel] of panels.entries()) {
    shapes.push(...drawPanel(panel, LABELS_WIDTH + PANEL_WIDTH * (index + 0.5), doublingWidth));
  }
  return `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" role="img">
<title>${LEGEND}</title>
<style>${STYLE}</style>
${shapes.join('\n')}
</svg>
`;
}

function topOf(rowIndex: number): number {
  return ROWS_TOP + LINE_HEIGHT * rowIndex;
}

function baselineOf(rowIndex: number): number {
  return topOf(rowIndex) + 14;
}

function drawPanel({ title, comparisons }: Panel, axisX: number, doublingWidth: number): string[] {
  const bars = comparisons.map(({ ratio, ahead }, index) => {
    const length = Math.round(doublingWidth * Math.log2(ratio));
    if (!Number.isFinite(length)) return svgText(axisX + 5, baselineOf(index), 'no result');
    const y = topOf(index) + (LINE_HEIGHT - BAR_HEIGHT) / 2;
    const bar = `<rect class="${ahead}" x="${axisX + Math.min(0, length)}" y="${y}" width="${Math.abs(length)}" height="${BAR_HEIGHT}"/>`;
    const label =
      ratio < 1
        ? svgText(axisX + length - 5, baselineOf(index), ratio.toFixed(2), ' text-anchor="end"')
        : svgText(axisX + length + 5, baselineOf(index), ratio.toFixed(2));
    return bar + label;
  });
  return [
    svgText(axisX, baselineOf(-2), title, ' class="head" text-anchor="middle"'),
    svgText(axisX - 8, baselineOf(-1), 'Kafka ahead', ' class="Kafka" text-anchor="end"'),
    svgText(axisX + 8, baselineOf(-1), 'Walrus ahead', ' class="Walrus"'),
    ...bars,
    `<line x1="${axisX}" x2="${axisX}" y1="${topOf(-1)}" y2="${topOf(comparisons.length)}"/>`,
  ];
}

function svgText(x: number, y: number, content: string, attributes = ''): string {
  return `<text x="${x}" y="${y}"${attributes}>${escaped(content)}</text>`;
}

function escaped(content: string): string {
  return content.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
}
