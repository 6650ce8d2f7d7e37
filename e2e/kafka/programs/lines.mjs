/** The lines of standard input, in lists of those that arrived together. */
export async function* inputChunks() {
  let rest = '';
  for await (const chunk of process.stdin.setEncoding('utf8')) {
    const lines = (rest + chunk).split('\n');
    rest = lines.pop();
    yield lines;
  }
}

/** The lines of standard input, also those that come while earlier ones are worked on. */
export async function* inputLines() {
  for await (const lines of inputChunks()) yield* lines;
}
