/** What members report to each other through their peer ports while they import an etcd cluster. */
import * as z from 'zod';
import { clusterId, incarnation, members } from '../../bootstrap/peer-messages.ts';
import type { InitialMember } from '../../data-directory/types.ts';
import type { DataSummary } from './comparison.ts';
import { CONVERSIONS, type Participant } from './election.ts';

export type ImportQuestion = {
  readonly kind: 'EtcdImport';
  /** Lets a member reach a caller that has moved, or that its outdated member list lacks. */
  readonly caller: { readonly etcdClusterId: string; readonly peerAddresses: readonly string[] };
};

export const importQuestionSchema: z.ZodType<ImportQuestion> = z.object({
  kind: z.literal('EtcdImport'),
  caller: z.object({ etcdClusterId: z.string(), peerAddresses: z.array(z.string()) }),
});

export type Importing = Participant & {
  readonly kind: 'Importing';
  /** etcd's cluster ID. An unused restore appends `-` and the hash of its database. */
  readonly lineage: string;
  readonly name: string;
  readonly advertisedAddress: string;
  readonly etcdTerm: number;
  /** The etcd IDs of the members that responded to this member's latest poll. */
  readonly reachedIds: readonly string[];
  /** Lets a member with an outdated member list find the current members. */
  readonly peerAddresses: readonly string[];
  readonly data: DataSummary;
  readonly isForced: boolean;
};

/** The result of a committed import. Every member stores it, and reports it to members that start late. */
export type Imported = {
  readonly kind: 'Imported';
  readonly lineage: string;
  /** The last imported entry of etcd's log. */
  readonly lastIndex: number;
  readonly clusterId: string;
  readonly members: readonly InitialMember[];
};

type Unavailable = {
  readonly kind: 'Unavailable';
  readonly reason: string;
  /** Set by the inquiring member if etcd responds at the address. It is never sent. */
  readonly isEtcd?: true;
};

export type ImportStatus = Importing | Imported | Unavailable;

/**
 * Whether a peer's connections to this member work too. Without them it could not vote, so a fence would be in vain.
 * A converting peer does not poll, so it is not held to this.
 */
export function reaches(peer: Importing, { etcdId }: Importing): boolean {
  return peer.conversion === 'Running' || peer.etcdId === etcdId || peer.reachedIds.includes(etcdId);
}

export const importStatusSchema: z.ZodType<ImportStatus> = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('Importing'),
    lineage: z.string(),
    name: z.string(),
    advertisedAddress: z.string(),
    etcdTerm: z.int().nonnegative(),
    peerAddresses: z.array(z.string()),
    reachedIds: z.array(z.string()),
    etcdId: z.string(),
    incarnation,
    position: z.object({ term: z.int(), index: z.int() }),
    voterSets: z.array(z.array(z.string())),
    conversion: z.enum(CONVERSIONS),
    vote: z.object({ incarnation, attempt: z.string() }).nullable(),
    isFenced: z.boolean(),
    isForced: z.boolean(),
    data: z.object({
      history: z.object({ compactedRevision: z.int(), revision: z.int() }),
      applied: z.array(z.object({ index: z.int(), revision: z.int() })),
      hashes: z.record(z.string(), z.string().nullable()),
      beginsWithRestore: z.boolean(),
    }),
  }),
  z.object({ kind: z.literal('Imported'), lineage: z.string(), lastIndex: z.int(), clusterId, members }),
  z.object({ kind: z.literal('Unavailable'), reason: z.string() }),
]);
