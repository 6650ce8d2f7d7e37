/** Password functions that wait for a person, and so have no timeout. Only the CLI has one. */
const INTERACTIVE = new WeakSet<object>();

/** Returns the same function, marked. */
export function interactive(ask: () => Promise<string>): () => Promise<string> {
  INTERACTIVE.add(ask);
  return ask;
}

export function isInteractive(password: object): boolean {
  return INTERACTIVE.has(password);
}
