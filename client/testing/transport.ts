/** Selects the transport of a test process. `client/node/client-tests.test.ts` preloads this file. */
import { nodeFetch } from '../node/index.ts';

export const usesNodeFetch: boolean = process.env['QUORATE_TEST_TRANSPORT'] === 'nodeFetch';

if (usesNodeFetch) globalThis.fetch = nodeFetch();
