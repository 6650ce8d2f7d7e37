/** Bar charts as SVG. They have their own background, light or dark as the reader's system is. */

/** One side of a group. */
export interface Bar {
  readonly label: string;
  readonly value: number;
  /** The value as it is shown. */
  readonly text: string;
}

/** Bars on one scale, of which the first is Walrus's. */
export interface BarGroup {
  readonly title: string;
  readonly bars: readonly Bar[];
}

const WIDTH = 720;
const MARGIN = 14;
const BARS_AT = 240;
const BAR_WIDTH_MAX = 360;
const BAR_HEIGHT = 11;
const LINE_HEIGHT = 16;
const GROUP_GAP = 7;
const STYLE = `text{font:12px system-ui,sans-serif;fill:#24292f}.head{font-weight:600}
.back{fill:#fff}.ours{fill:#0969da}.peer{fill:#8c959f}
@media(prefers-color-scheme:dark){text{fill:#e6edf3}.back{fill:#0d1117}.ours{fill:#58a6ff}.peer{fill:#6e7681}}`;

/** Each group has its own scale, which begins at zero. */
export function barChart(title: string, groups: readonly BarGroup[]): string {
  let y = MARGIN + BAR_HEIGHT;
  const shapes = [svgText(MARGIN, y, title)];
  for (const group of groups) {
    y += LINE_HEIGHT + GROUP_GAP;
    shapes.push(svgText(MARGIN, y, group.title, ' class="head"'));
    const largest = Math.max(...group.bars.map(({ value }) => value));
    for (const [index, bar] of group.bars.entries()) {
      y += LINE_HEIGHT;
      const width = Math.round((BAR_WIDTH_MAX * bar.value) / largest) || 1;
      shapes.push(
        svgText(BARS_AT - 8, y, bar.label, ' text-anchor="end"') +
          `<rect class="${index === 0 ? 'ours' : 'peer'}" x="${BARS_AT}" y="${y - BAR_HEIGHT + 1}" width="${width}" height="${BAR_HEIGHT}"/>` +
          svgText(BARS_AT + width + 6, y, bar.text),
      );
    }
  }
  return svgDocument(title, { width: WIDTH, height: y + MARGIN }, shapes);
}

/** Puts shapes on a background. */
export function svgDocument(
  title: string,
  { width, height }: { readonly width: number; readonly height: number },
  shapes: readonly string[],
): string {
  const size = `width="${width}" height="${height}"`;
  return `<svg xmlns="http://www.w3.org/2000/svg" ${size} viewBox="0 0 ${width} ${height}" role="img">
<title>${escaped(title)}</title>
<style>${STYLE}</style>
<rect class="back" ${size} rx="6"/>
${shapes.join('\n')}
</svg>
`;
}

export function svgText(x: number, y: number, content: string, attributes = ''): string {
  return `<text x="${x}" y="${y}"${attributes}>${escaped(content)}</text>`;
}

function escaped(content: string): string {
  return content.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
}
