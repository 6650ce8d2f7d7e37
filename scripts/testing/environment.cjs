const { readFileSync } = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const timers = require('node:timers/promises');
const vm = require('node:vm');
const { TestEnvironment } = require('jest-environment-node');
const { usesRealTime } = require('../testKinds.ts');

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

/** Returns a function that undoes later changes to an object's own properties. */
function remember(object) {
  const before = Object.getOwnPropertyDescriptors(object);
  return () => {
    for (const key of Reflect.ownKeys(object)) {
      if (!Object.hasOwn(before, key)) Reflect.deleteProperty(object, key);
    }
    Object.defineProperties(object, before);
  };
}

/** This worker's shared sandbox, between two files. */
let idleSandbox;

// Jest runs each file of tests in a context whose globals are looked up through a proxy. A whole
// cluster on virtual time looks up so many that this takes a third of its time. The context made
// here has the globals of its own that a process has.
class Sandbox extends TestEnvironment {
  /** Whether further files run in it, with the modules that runtime.cjs keeps. */
  isShared;
  #resets;
  #hasPassed = false;
  #hasFailure = false;
  #leakGraceMs;
  #resourcesBefore;

  constructor(config, context, isShared) {
    vm.createContext = () => createContext(vm.constants.DONT_CONTEXTIFY);
    try {
      super(config, context);
    } finally {
      vm.createContext = createContext;
    }
    this.isShared = isShared;
    this.#resets = [this.global, this.global.process, this.global.process.env].map(remember);
    this.#leakGraceMs = config.projectConfig.testEnvironmentOptions.leakGraceMs;
  }

  startFile() {
    void [process.stdout, process.stderr]; // opened on first use, and never closed
    this.#resourcesBefore = process.getActiveResourcesInfo();
    this.#hasPassed = false;
  }

  async handleTestEvent(event, state) {
    if (event.name === 'test_done' && event.test.errors.length > 0) this.#hasFailure = true;
    if (event.name !== 'run_finish') return;
    await this.#reportLeaks(state);
    this.#hasPassed = !this.#hasFailure && state.unhandledErrors.length === 0;
  }

  // Jest itself only warns about a leak at the end of the run, and does not name the file.
  async #reportLeaks(state) {
    if (this.#leakGraceMs === undefined) return;
    const leaks = await findLeaks(this.#resourcesBefore, this.#leakGraceMs);
    if (leaks.length === 0) return;
    const advice = 'Run it with --detectOpenHandles to see where.';
    state.unhandledErrors.push(new Error(`This file leaks: ${leaks.join(', ')}. ${advice}`));
  }

  async teardown() {
    // A failed test may still be running, or have skipped its cleanup.
    if (!this.isShared || !this.#hasPassed) return await super.teardown();
    this.fakeTimersModern.useRealTimers();
    for (const reset of this.#resets) reset();
    idleSandbox = this;
  }
}

const REPLACES_MODULES = /\bjest\s*\.(mock|doMock|isolateModules|resetModules)/;

function mayShare({ globalConfig, projectConfig }, name) {
  const { sharing } = projectConfig.testEnvironmentOptions;
  const { watch, watchAll, collectCoverage } = globalConfig;
  if (sharing === undefined || watch || watchAll || collectCoverage) return false;
  const source = readFileSync(path.join(projectConfig.rootDir, name), 'utf8');
  return new RegExp(sharing.testFiles).test(name) && !REPLACES_MODULES.test(source);
}

/** A third of the usual share of a busy CPU. */
const COMPUTING_NICENESS = 5;

/** Keeps a worker that only computes from starving the real clusters of the other lane. */
function yieldToRealTime(name) {
  const isWorker = process.send !== undefined;
  if (isWorker && !usesRealTime(name) && os.getPriority() < COMPUTING_NICENESS)
    os.setPriority(COMPUTING_NICENESS);
}

/** Jest calls this with `new`, for each file. */
module.exports = function Environment(config, context) {
  const name = path.relative(config.projectConfig.rootDir, context.testPath);
  yieldToRealTime(name);
  const isShared = mayShare(config, name);
  const sandbox = (isShared ? idleSandbox : undefined) ?? new Sandbox(config, context, isShared);
  if (isShared) idleSandbox = undefined;
  sandbox.startFile();
  return sandbox;
};
