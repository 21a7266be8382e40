/** fast-check with a fixed seed, so that an unrelated change never fails on a new random input. */
// biome-ignore lint/style/noRestrictedImports: the one place that configures it
import * as fc from 'fast-check';
import { seed } from './seed.ts';

fc.configureGlobal({ seed });

export { fc as default };
