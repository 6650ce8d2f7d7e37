/** Runs before each file of tests. */
import * as fc from 'fast-check';
import { testSeed } from './base/testing/seeds.ts';
import { installZlib } from './protocol/compression/decompress.ts';
import { installEncoders } from './protocol/compression/recompress.ts';

fc.configureGlobal({ seed: testSeed() });

// An earlier file in the same sandbox may have installed codecs.
installZlib({});
installEncoders(() => null);
