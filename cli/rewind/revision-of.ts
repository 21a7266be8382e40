import type { Client } from '../../client/client.ts';
import { UserError } from '../../node/text/user-error.ts';
import type { Moment } from '../moment.ts';

/** @throws UserError if the time occurred more than once because the cluster's clock was set back */
export async function revisionOf(client: Client, moment: Moment): Promise<number> {
  if (typeof moment === 'number') return moment;
  const { revision, time, first_revision: first } = await client.revisionAt(moment);
  if (first !== undefined) {
    const why = "that time is ambiguous because the cluster's clock was set back";
    throw new UserError(
      `${why}; it occurred first at revision ${first} and last at ${revision}: specify a revision instead`,
    );
  }
  process.stderr.write(`using revision ${revision}, recorded at ${time}\n`);
  return revision;
}
