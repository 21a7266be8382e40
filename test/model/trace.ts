/** The types of member.qnt and cluster.qnt, as they appear in a trace, and a reader for Quint's trace format (ITF). */
import { readFile } from 'node:fs/promises';
import type { MemberId, Position, Role } from '../../node/raft/types.ts';

type Variant<Tag, Value = unknown> = { readonly tag: Tag; readonly value: Value };

export type ModelConfig = { readonly voters: readonly MemberId[]; readonly leaving: readonly MemberId[] };
export type ModelEntry = {
  readonly term: number;
  readonly kind: Variant<'Normal' | 'ChangeVoters' | 'LeaveJoint'>;
  readonly config: ModelConfig;
};

export type ModelMessage = {
  readonly sender: MemberId;
  readonly receiver: MemberId;
  readonly term: number;
  readonly body:
    | Variant<'VoteRequest', { isPreVote: boolean; last: Position; committed: Position }>
    | Variant<'VoteResponse', { isPreVote: boolean; granted: boolean; committed: Position }>
    | Variant<'AppendRequest', { previous: Position; entries: readonly ModelEntry[]; commit: number }>
    | Variant<'AppendResponse', { index: number }>
    | Variant<'Heartbeat', { commit: number; counter: number }>
    | Variant<'HeartbeatResponse', { counter: number }>;
};

export type Input =
  | Variant<'Receive', ModelMessage>
  | Variant<'Sync' | 'Apply' | 'Restart' | 'Timeout' | 'ForgetLeader' | 'CampaignEarly' | 'Propose'>
  | Variant<'ProposeVoters', readonly MemberId[]>
  | Variant<'SendAppend'>
  | Variant<'SendHeartbeat', MemberId>;

export type ModelMember = {
  readonly term: number;
  readonly vote: MemberId;
  readonly role: Variant<Role>;
  readonly leader: MemberId;
  readonly log: readonly ModelEntry[];
  readonly commit: number;
  readonly durable: number;
  readonly applying: number;
  readonly applied: number;
  readonly configIndex: number;
  readonly peers: readonly { readonly id: MemberId; readonly matchIndex: number }[];
  readonly disk: { term: number; vote: MemberId; commit: number; log: readonly ModelEntry[] };
};

export type ModelState = {
  readonly members: ReadonlyMap<MemberId, ModelMember>;
  readonly lastStep: { id: MemberId; inputs: readonly Input[]; sent: readonly ModelMessage[] };
};

export type Trace = { readonly name: string; readonly states: readonly ModelState[] };

export async function readTrace(path: string, name: string): Promise<Trace> {
  const { states } = JSON.parse(await readFile(path, 'utf8'), decode) as Pick<Trace, 'states'>;
  return { name, states: states.map(({ members, lastStep }) => ({ members, lastStep })) };
}

/** All sets that the replay reads hold member IDs, so they become sorted arrays. */
function decode(_key: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if ('#bigint' in value) return Number(value['#bigint']);
  if ('#set' in value) return (value['#set'] as number[]).sort((a, b) => a - b);
  if ('#map' in value) return new Map(value['#map'] as [unknown, unknown][]);
  return value;
}
