/** One command of each kind, with every change that it can carry. The compiler requires new kinds to be added here. */
import { type AuthChange, NO_AUTH } from '../commands/auth-state.ts';
import { deletionOf } from '../keys/key-event.ts';
import type { Command, CommandOf, MembershipChange } from '../types.ts';
import { replayOf } from './replays.ts';

type OfEachKind<Union extends { readonly kind: string }> = {
  readonly [Kind in Union['kind']]: Extract<Union, { readonly kind: Kind }>;
};

const key = Buffer.from('k');
const value = Buffer.from('v');

const put: CommandOf<'Put'> = { kind: 'Put', key, value, lease: 7n, returnPrevious: true };
const deletion: CommandOf<'DeleteRange'> = {
  kind: 'DeleteRange',
  key,
  rangeEnd: Buffer.from('l'),
  returnPrevious: true,
};
const range: CommandOf<'Range'> = {
  kind: 'Range',
  key,
  rangeEnd: null,
  revision: 3,
  limit: 2,
  sort: { target: 'Mod', descending: true },
  keysOnly: true,
  countOnly: false,
  minModRevision: 1,
  maxModRevision: 200,
  minCreateRevision: 0,
  maxCreateRevision: null,
};

const membershipChanges: OfEachKind<MembershipChange> = {
  AddLearner: { kind: 'AddLearner', name: 'n', peerAddress: 'h:1', incarnation: 'i' },
  AddUnclaimed: { kind: 'AddUnclaimed', peerAddress: 'h:1' },
  UpdateAddress: { kind: 'UpdateAddress', id: 2, peerAddress: 'h:1' },
  Publish: { kind: 'Publish', id: 2, name: 'n', clientUrls: ['u'] },
  Promote: { kind: 'Promote', id: 2 },
  Remove: { kind: 'Remove', id: 2 },
  ReplaceVoters: { kind: 'ReplaceVoters', voters: [2, 3] },
};

const authChanges: OfEachKind<AuthChange> = {
  Enable: { kind: 'Enable', tokenKey: 't' },
  Disable: { kind: 'Disable' },
  AddUser: { kind: 'AddUser', name: 'u', passwordHash: null },
  DeleteUser: { kind: 'DeleteUser', name: 'u' },
  ChangePassword: { kind: 'ChangePassword', name: 'u', passwordHash: 'h' },
  GrantRole: { kind: 'GrantRole', name: 'u', role: 'r' },
  RevokeRole: { kind: 'RevokeRole', name: 'u', role: 'r' },
  AddRole: { kind: 'AddRole', name: 'r' },
  DeleteRole: { kind: 'DeleteRole', name: 'r' },
  GrantPermission: {
    kind: 'GrantPermission',
    name: 'r',
    permission: { right: 'Read', key: 'aw==', rangeEnd: null },
  },
  RevokePermission: { kind: 'RevokePermission', name: 'r', key: 'aw==', rangeEnd: null },
};

const commands: { readonly [Kind in Command['kind']]: readonly CommandOf<Kind>[] } = {
  Put: [put, { kind: 'Put', key, value: 'Keep', lease: 'Keep', returnPrevious: false }],
  DeleteRange: [deletion],
  Range: [range],
  Txn: [
    {
      kind: 'Txn',
      compares: [
        { key, rangeEnd: null, comparison: 'Equal', target: 'Value', value },
        { key, rangeEnd: null, comparison: 'Greater', target: 'Version', number: 1 },
        { key, rangeEnd: null, comparison: 'Less', target: 'Lease', lease: 7n },
      ],
      success: [deletion],
      failure: [{ kind: 'Txn', compares: [], success: [], failure: [range] }],
    },
  ],
  Compact: [{ kind: 'Compact', revision: 300 }],
  LeaseGrant: [{ kind: 'LeaseGrant', id: 7n, ttlSeconds: 60 }],
  LeaseRevoke: [{ kind: 'LeaseRevoke', id: 7n }],
  LeaseExpire: [{ kind: 'LeaseExpire', leases: [{ id: 7n, epoch: 5 }] }],
  LeaseCheckpoint: [{ kind: 'LeaseCheckpoint', leases: [{ id: 7n, remainingSeconds: 50 }] }],
  ChangeMembership: Object.values(membershipChanges).map((change) => ({
    kind: 'ChangeMembership',
    expectedConfigIndex: 4,
    change,
  })),
  RaiseFormat: [{ kind: 'RaiseFormat', format: 2 }],
  ChangeAuth: Object.values(authChanges).map((change) => ({ kind: 'ChangeAuth', change })),
  MarkCorrupt: [{ kind: 'MarkCorrupt', members: [2], isCorrupt: true }],
  MarkOverQuota: [{ kind: 'MarkOverQuota', members: [2], isOver: true }],
  NoteTime: [{ kind: 'NoteTime', timeMs: 1000, wallMs: 2000 }],
  Replay: [
    {
      kind: 'Replay',
      source: 'c2',
      previous: 300,
      revision: 302,
      compactedRevision: 301,
      events: [
        { kind: 'Put', item: { key, value, createRevision: 7, modRevision: 302, version: 3, lease: 7n } },
        deletionOf(Buffer.from('l'), 302),
      ],
      leases: [{ id: 7n, ttlSeconds: 60 }],
      endedLeases: [8n],
    },
    { ...replayOf('c2', 302, 303), session: { epoch: 1, hasStagedDeletes: true } },
  ],
  Follow: [
    { kind: 'Follow', source: 'c2', revision: 1, mayLack: false, auth: NO_AUTH },
    { kind: 'Follow', source: null, revision: 302, mayLack: true, auth: null },
    { kind: 'Follow', source: 'c2', revision: null, mayLack: false, auth: null },
  ],
  Replicate: [{ kind: 'Replicate', wallMs: 2000, change: { kind: 'Attach', source: 'c2', epoch: 1 } }],
  SetLimit: [{ kind: 'SetLimit', prefix: Buffer.from('team/'), keys: 100, bytes: null, writesPerSecond: 200 }],
  RaiseRevision: [{ kind: 'RaiseRevision', revision: 22_000_000_000_000 }],
  Increment: [
    { kind: 'Increment', key, by: -300, max: null, expiry: null },
    { kind: 'Increment', key, by: 1, max: 100, expiry: { id: 7n, ttlSeconds: 60 } },
  ],
};

export const everyCommand: readonly Command[] = Object.values(commands).flat();
