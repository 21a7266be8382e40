/** Obtains a member's place in the cluster that another member has imported. */

import { type JoinQuestion, replySchema } from '../../bootstrap/peer-messages.ts';
import { joinRecordOf } from '../../bootstrap/peer-steps.ts';
import type { JoinRecord } from '../../data-directory/types.ts';
import { NEWEST_FORMAT } from '../../formats/data-formats.ts';
import { inquire } from '../../transport/connections/inquiry.ts';
import { ImportRefused } from '../etcd-directory/import-refused.ts';
import type { Imported, Importing } from './messages.ts';
import type { ImportOptions } from './options.ts';

type JoinStep =
  { readonly kind: 'Join'; readonly record: JoinRecord } | { readonly kind: 'Wait'; readonly message: string };

const REPLACE =
  'Run "etcdctl member remove" if the cluster lists this member, move its data directory and WAL aside, run ' +
  '"etcdctl member add", and start it with --initial-cluster-state existing';

/**
 * @param addresses the running members
 * @throws ImportRefused
 */
export async function requestJoinRecord(
  self: Pick<Importing, 'etcdId' | 'incarnation' | 'name' | 'advertisedAddress'> & { readonly commitIndex: number },
  result: Imported,
  addresses: readonly string[],
  { network, peers }: Pick<ImportOptions, 'network' | 'peers'>,
): Promise<JoinStep> {
  const { etcdId, incarnation, name, advertisedAddress, commitIndex } = self;
  if (commitIndex > result.lastIndex) {
    throw new ImportRefused(
      `it has committed entries up to ${commitIndex}, but the other members imported only ${result.lastIndex}, so ` +
        `it may have writes that they lack. Copy the data directory if you need those writes. ${REPLACE}`,
    );
  }
  const listed = result.members.find((member) => member.etcdId === etcdId);
  if (listed === undefined) {
    const cause = 'It was removed, or another member was started with --force-new-cluster';
    throw new ImportRefused(`the imported cluster has no member ${etcdId}. ${cause}. ${REPLACE}`);
  }
  // The members that elected the importer cannot ask the cluster, because it has no quorum without them.
  const initial = joinRecordOf(result, incarnation);
  if (initial !== null) return { kind: 'Join', record: initial };
  const peerAddresses = peers === null ? [listed.peerAddress, advertisedAddress] : [advertisedAddress];
  const question: JoinQuestion = { kind: 'Join', name, incarnation, peerAddresses, claim: true, format: NEWEST_FORMAT };
  for (const address of addresses) {
    const outcome = await inquire(network, address, question);
    const response = outcome.kind === 'Answered' ? replySchema.safeParse(outcome.response).data : undefined;
    if (response?.kind === 'Rejected') throw new ImportRefused(`cannot join the imported cluster: ${response.reason}`);
    if (response?.kind !== 'Members' || response.clusterId !== result.clusterId) continue;
    const record = joinRecordOf(response, incarnation);
    if (record !== null) return { kind: 'Join', record };
    throw new ImportRefused(`member ${etcdId} was removed, or has joined with another data directory. ${REPLACE}`);
  }
  return { kind: 'Wait', message: 'waiting for the imported cluster to have a quorum' };
}
