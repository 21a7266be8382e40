// @test {"suite": "integration"}

/** Repeats the table of long-lived features and faults, with `nodeFetch` in place of `fetch`. */
import { nodeFetch } from './index.ts';

globalThis.fetch = nodeFetch();
await import('../long-lived.test.ts');
