const { createHash } = require('node:crypto');
const path = require('node:path');
const timers = require('node:timers/promises');
const vm = require('node:vm');
const { TestEnvironment } = require('jest-environment-node');

const { createContext, compileFunction } = vm;

// Jest compiles each module again for each file of tests. What V8 made of it the first time is
// kept, which saves a tenth of the time.
const compiled = new Map();
vm.compileFunction = (code, parameters, options) => {
  const known = compiled.get(options.filename);
  if (known?.code === code) {
    return compileFunction(code, parameters, { ...options, cachedData: known.cachedData });
  }
  const made = compileFunction(code, parameters, { ...options, produceCachedData: true });
  compiled.set(options.filename, { code, cachedData: made.cachedData });
  return made;
};

// With TEST_EFFORT=2/4, the second quarter of the files runs whole.
function effortOf({ testPath }, { TEST_EFFORT }) {
  const [share, shares] = TEST_EFFORT.split('/').map(Number);
  const digest = createHash('sha1').update(path.relative(__dirname, testPath)).digest();
  return digest.readUInt32LE() % shares === share - 1 ? 'full' : 'short';
}

const LEAK_POLL_MS = 20;

// Lists the timers, sockets and child processes that keep this process alive, beyond `before`.
function resourcesBeyond(before) {
  const active = process.getActiveResourcesInfo();
  for (const name of before) if (active.includes(name)) active.splice(active.indexOf(name), 1);
  return active;
}

async function findLeaks(before, graceMs) {
  for (let waitedMs = 0; ; waitedMs += LEAK_POLL_MS) {
    await timers.setImmediate(); // a timer is still listed while its callback runs
    const leaks = resourcesBeyond(before);
    if (leaks.length === 0 || waitedMs >= graceMs) return leaks;
    await timers.setTimeout(LEAK_POLL_MS);
  }
}

// Jest runs each file of tests in a context whose globals are looked up through a proxy. A whole
// cluster on virtual time looks up so many that this takes a third of its time. The context made
// here has the globals of its own that a process has.
module.exports = class FastGlobals extends TestEnvironment {
  #leakGraceMs;
  #resourcesBefore;

  constructor(config, context) {
    vm.createContext = () => createContext(vm.constants.DONT_CONTEXTIFY);
    try {
      super(config, context);
    } finally {
      vm.createContext = createContext;
    }
    const { env } = this.global.process;
    if (/^\d+\/\d+$/.test(env.TEST_EFFORT ?? '')) env.TEST_EFFORT = effortOf(context, env);
    this.#leakGraceMs = config.projectConfig.testEnvironmentOptions.leakGraceMs;
    void [process.stdout, process.stderr]; // opened on first use, and never closed
    this.#resourcesBefore = process.getActiveResourcesInfo();
  }

  // Jest itself only warns about a leak at the end of the run, and does not name the file.
  async handleTestEvent(event, state) {
    if (event.name !== 'run_finish' || this.#leakGraceMs === undefined) return;
    const leaks = await findLeaks(this.#resourcesBefore, this.#leakGraceMs);
    if (leaks.length === 0) return;
    const advice = 'Run it with --detectOpenHandles to see where.';
    state.unhandledErrors.push(new Error(`This file leaks: ${leaks.join(', ')}. ${advice}`));
  }
};
