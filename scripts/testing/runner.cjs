// Gives the files with real clusters a worker of their own, so that they run one at a time. They
// mostly wait, and the other files use the CPU meanwhile, at a lower priority (environment.cjs).
const path = require('node:path');
const TestRunner = require('jest-runner').default;
const { currentBundle } = require('../bundle/current.mjs');
const { usesRealTime } = require('../testKinds.ts');

module.exports = class TwoLaneRunner extends TestRunner {
  #realTimeLane;

  constructor(globalConfig, context) {
    super(globalConfig, context);
    this.#realTimeLane = new TestRunner({ ...globalConfig, maxWorkers: 1 }, context);
  }

  on(event, listener) {
    const removers = [super.on(event, listener), this.#realTimeLane.on(event, listener)];
    return () => removers.forEach((remove) => remove());
  }

  async runTests(tests, watcher, options) {
    const { real, other } = Object.groupBy(tests, (test) =>
      usesRealTime(path.relative(test.context.config.rootDir, test.path)) ? 'real' : 'other',
    );
    // Otherwise the first node would bundle the command, within the time that it has to start.
    if (real) currentBundle();
    if (options.serial) return await super.runTests(tests, watcher, options);
    await Promise.all([
      real && this.#realTimeLane.runTests(real, watcher, options),
      other && super.runTests(other, watcher, options),
    ]);
  }
};
