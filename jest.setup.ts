/** Runs before each file of tests. */
import * as fc from 'fast-check';
import { SILENT } from './base/system/log.ts';
import { testSeed } from './base/testing/seeds.ts';
import { installNativeCrc32c } from './node/io/process/nativeCrc32c.ts';
import { installZlib } from './protocol/compression/decompress.ts';
import { installEncoders } from './protocol/compression/recompress.ts';

fc.configureGlobal({ seed: testSeed() });

// An earlier file in the same sandbox may have installed codecs.
installZlib({});
installEncoders(() => null);

// The native checksum is five times as fast.
void installNativeCrc32c(SILENT);
