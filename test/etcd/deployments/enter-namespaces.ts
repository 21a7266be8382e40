/** Restarts the test file in namespaces of its own, so that it can use fixed ports. It must be the first import. */
import { inNamespaces } from '../namespaces.ts';

const INSIDE = 'QUORATE_TEST_IN_NAMESPACES';

if (process.env[INSIDE] === undefined) {
  const command = inNamespaces([process.execPath, ...process.execArgv, ...process.argv.slice(1)]);
  process.execve!('/usr/bin/env', ['env', ...command], { ...process.env, [INSIDE]: '1' });
}
