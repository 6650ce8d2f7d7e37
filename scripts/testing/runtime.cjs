// Keeps modules loaded between the test files that share a sandbox (environment.cjs). Otherwise,
// loading a cluster's code and optimizing it again takes longer than most files' tests.
const Runtime = require('jest-runtime').default;
const { THROUGHPUT_FLAGS } = require('../../base/testing/throughput.ts');

// The flags of tuneWorkers.ts have taken effect. Processes that tests start must not get them.
// Jest loads this file with any `--env`, and before it copies `process` into a sandbox.
process.execArgv = process.execArgv.filter((flag) => !THROUGHPUT_FLAGS.includes(flag));

/** For each sandbox: its modules and source maps by path, and the runtime of its current file. */
const sandboxes = new WeakMap();

module.exports = class ReusingRuntime extends Runtime {
  #sandbox;
  #perFilePattern;
  /** Modules that are bound to this file's `expect` and `test`. */
  #jestUsers = new Set();

  constructor(config, environment, ...rest) {
    super(config, environment, ...rest);
    if (!environment.isShared) return;
    this.#perFilePattern = new RegExp(config.testEnvironmentOptions.sharing.perFileModules);
    this.#sandbox = sandboxes.get(environment) ?? { modules: new Map(), sourceMaps: new Map() };
    this.#sandbox.runtime = this;
    sandboxes.set(environment, this.#sandbox);
    const { modules, sourceMaps } = this.#sandbox;
    for (const [file, module] of modules) this.registries.getActiveCjsRegistry().set(file, module);
    for (const [file, map] of sourceMaps) this.getSourceMaps().set(file, map);
  }

  requireModuleOrMock(from, name) {
    // A kept module may import lazily, after the file that loaded it has ended.
    const current = this.#sandbox?.runtime ?? this;
    if (current !== this && this.#sandbox.modules.has(from))
      return current.requireModuleOrMock(from, name);
    if (name === '@jest/globals') this.#jestUsers.add(from);
    return super.requireModuleOrMock(from, name);
  }

  teardown() {
    if (this.#sandbox !== undefined) {
      const isPerFile = (file) => this.#jestUsers.has(file) || this.#perFilePattern.test(file);
      this.#sandbox.modules = without(this.registries.getActiveCjsRegistry(), isPerFile);
      this.#sandbox.sourceMaps = new Map(this.getSourceMaps());
    }
    super.teardown();
  }
};

/** Leaves out the chosen modules, and all that depend on them. */
function without(modules, isChosen) {
  const kept = new Map([...modules].filter(([file]) => !isChosen(file)));
  for (let count = Infinity; kept.size < count;) {
    count = kept.size;
    for (const [file, { children }] of kept) {
      if (children.some(({ filename }) => !kept.has(filename))) kept.delete(file);
    }
  }
  return kept;
}
