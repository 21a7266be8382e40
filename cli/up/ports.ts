/** Checks all ports before any member starts, so that a failure leaves nothing running. */
import { createServer } from 'node:net';
import { UserError } from '../../node/text/user-error.ts';
import { HOST, OTHER_PORTS_REMEDY, type PlannedMember } from './plan.ts';

/**
 * @param isNew whether the cluster is new and can still use other ports
 * @throws {UserError} naming the first unavailable port
 */
export async function assertPortsFree(members: readonly PlannedMember[], isNew: boolean): Promise<void> {
  for (const { name, clientPort, peerPort } of members) {
    for (const port of [clientPort, peerPort]) {
      const problem = await problemWith(port);
      if (problem === null) continue;
      const what = problem === 'EADDRINUSE' ? 'is in use' : `is not available (${problem})`;
      const remedy = isNew
        ? 'stop the process that uses it, or choose other ports with --port'
        : `stop the process that uses it. ${OTHER_PORTS_REMEDY}`;
      throw new UserError(`port ${port}, which member ${name} needs, ${what}: ${remedy}`);
    }
  }
}

function problemWith(port: number): Promise<string | null> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    server.listen(port, HOST, () => server.close(() => resolve(null)));
  });
}
