/** Parts of SVG charts. Their background is light or dark, as the reader's system is. */

const STYLE = `text{font:12px system-ui,sans-serif;fill:#24292f}.head{font-weight:600}
.back{fill:#fff}.ours{fill:#0969da}.peer{fill:#8c959f}
@media(prefers-color-scheme:dark){text{fill:#e6edf3}.back{fill:#0d1117}.ours{fill:#58a6ff}.peer{fill:#6e7681}}`;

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
