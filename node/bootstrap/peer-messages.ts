/** The requests and responses with which members bootstrap and join through their peer ports (transport/connections/inquiry.ts). */
import * as z from 'zod';
import type { InitialMember } from '../data-directory/types.ts';

/** Nothing reads the `format` of a status inquiry, but release 0.13.0 rejects an inquiry without it. */
export type Question = { readonly kind: 'Status'; readonly format?: number } | JoinQuestion;

/** Asks for the current membership. */
export type JoinQuestion = {
  readonly kind: 'Join';
  readonly name: string;
  readonly incarnation: string;
  readonly peerAddresses: readonly string[];
  /** Whether the caller asks for the ID of a member that is listed with its peer address but has never started. */
  readonly claim: boolean;
  /** The newest data format that the caller supports. */
  readonly format: number;
};

/** The status of a member that waits to bootstrap. */
export type EmptyStatus = {
  readonly kind: 'Empty';
  readonly name: string;
  readonly incarnation: string;
  /** The member's `--initial-cluster`, in a canonical order. */
  readonly initialCluster: string;
  readonly tokenHash: string;
  /**
   * The member that should create the bootstrap record, in the sender's view. Null until the sender has polled its
   * peers.
   */
  readonly coordinator: string | null;
  /** The newest data format that the member supports. */
  readonly format: number;
};

export type ClusterStatus = {
  readonly kind: 'InCluster';
  readonly clusterId: string;
  /** The members of the bootstrap record, if this member accepted one. */
  readonly founders: readonly InitialMember[] | null;
  /** The hash of the token that the cluster was bootstrapped with, if this member can verify it. */
  readonly tokenHash?: string;
};

export type Members = {
  readonly kind: 'Members';
  readonly clusterId: string;
  readonly members: readonly InitialMember[];
};

export type Reply =
  | EmptyStatus
  | ClusterStatus
  | Members
  | { readonly kind: 'Unavailable'; readonly reason: string }
  | { readonly kind: 'Rejected'; readonly reason: string };

export const incarnation: z.ZodString = z.string().regex(/^[0-9a-f]{32}$/);
export const clusterId: z.ZodString = z.string().regex(/^[0-9a-f]{16}$/);
export const members: z.ZodType<readonly InitialMember[]> = z.array(
  z.object({
    id: z.int().positive(),
    name: z.string(),
    peerAddress: z.string(),
    peerUrls: z.exactOptional(z.array(z.string()).min(1)),
    etcdId: z.exactOptional(z.string().regex(/^[0-9a-f]{1,16}$/)),
    clientUrls: z.exactOptional(z.array(z.string())),
    incarnation: incarnation.or(z.literal('')),
  }),
);

export const questionSchema: z.ZodType<Question> = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('Status') }),
  z.object({
    kind: z.literal('Join'),
    name: z.string(),
    incarnation,
    peerAddresses: z.array(z.string()),
    claim: z.boolean(),
    format: z.int(),
  }),
]);

export const replySchema: z.ZodType<Reply> = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('Empty'),
    name: z.string(),
    incarnation,
    initialCluster: z.string(),
    tokenHash: z.string(),
    coordinator: z.string().nullable(),
    format: z.int(),
  }),
  z.object({
    kind: z.literal('InCluster'),
    clusterId,
    founders: members.nullable(),
    tokenHash: z.exactOptional(z.string()),
  }),
  z.object({ kind: z.literal('Members'), clusterId, members }),
  z.object({ kind: z.literal('Unavailable'), reason: z.string() }),
  z.object({ kind: z.literal('Rejected'), reason: z.string() }),
]);
