/** Runs the test files on its command line one after another. Each is a suite, so its hooks apply only to its tests. */
import { describe } from 'node:test';
import { pathToFileURL } from 'node:url';

for (const file of process.argv.slice(2)) await describe(file, () => import(pathToFileURL(file).href));
