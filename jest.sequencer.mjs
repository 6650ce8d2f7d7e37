import process from 'node:process';
import Sequencer from '@jest/test-sequencer';
import { isSlow } from './scripts/testKinds.ts';

function isPlainRun({ testPathPatterns, testNamePattern, onlyChanged, onlyFailures }) {
  const hasSelection = testPathPatterns.isSet() || testNamePattern || onlyChanged || onlyFailures;
  return !hasSelection && !process.env.TEST_EFFORT && !process.env.UPDATE_GOLDEN;
}

/** Drops the slow files from a plain run: jest's `filter` sees no options. */
export default class WithoutSlowFiles extends Sequencer {
  #isPlainRun;

  constructor(options) {
    super(options);
    this.#isPlainRun = isPlainRun(options.globalConfig);
  }

  sort(tests) {
    const due = tests.filter((test) => !this.#isPlainRun || !isSlow(test.path));
    if (due.length < tests.length) {
      const advice = 'To include them: TEST_EFFORT=short npm test';
      process.stderr.write(`Leaving ${tests.length - due.length} slow files to CI. ${advice}\n`);
    }
    // In a new clone jest knows no durations. A slow file that starts last would run alone.
    return super.sort(due).toSorted((a, b) => isSlow(b.path) - isSlow(a.path));
  }
}
