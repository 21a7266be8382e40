import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Claim } from '../../transport/types.ts';
import { type Called, type Caller, type Resolution, resolveFork } from './resolve-fork.ts';

const ancestry = { clusterIds: ['parent', 'grandparent'], formerPeers: [], isInPlace: true, rank: '2' };
const wiped: Called = {
  name: 'm1',
  peerAddress: 'm1:2380',
  incarnation: 'new',
  tokenHash: 't',
  origin: { kind: 'Empty' },
  stage: 'Alone',
};
const restored: Called = { ...wiped, origin: { kind: 'Snapshot' } };
const survivor: Called = { ...wiped, incarnation: 'old', origin: { kind: 'Recovery', ancestry } };
const copy: Called = { ...survivor, origin: { kind: 'Recovery', ancestry: { ...ancestry, isInPlace: false } } };
const listening = (called: Called): Called => ({ ...called, stage: 'Listening' });
const grown = (called: Called): Called => ({ ...called, stage: 'Grown' });

function member(changes: Partial<Claim & { kind: 'Member' }> = {}): Caller {
  const claim = {
    kind: 'Member',
    listedName: 'm1',
    listedAddress: 'm1:2380',
    standing: 'Leader',
    tokenHash: 't',
  } as const;
  return { clusterId: 'parent', expectedIncarnation: 'old', claim: { ...claim, ...changes } };
}

function recovered(rank: string, ancestor = 'parent'): Caller {
  return {
    ...member(),
    clusterId: 'sibling',
    claim: { kind: 'Survivor', listedAddress: 'm1:2380', ancestorIds: [ancestor], rank },
  };
}

const forcedImport: Called = { ...survivor, origin: { kind: 'Recovery', ancestry: { ...ancestry, etcdId: 'e1' } } };
const otherImport: Caller = { ...member(), clusterId: 'imported', expectedIncarnation: '', expectedEtcdId: 'e1' };
const minority = member({ standing: 'Minority' });

const cases: Record<Resolution, Record<string, readonly [Called, Caller]>> = {
  CallerStops: {
    'another import of the same etcd cluster calls a forced import': [forcedImport, otherImport],
    'an old member calls the survivor': [survivor, minority],
    'a member from before two recoveries calls': [grown(survivor), { ...member(), clusterId: 'grandparent' }],
    'a later survivor calls': [survivor, recovered('3')],
    'an earlier survivor calls one that has grown': [grown(survivor), recovered('1')],
  },
  CalledStops: {
    'another import calls a forced import that has not served': [listening(forcedImport), otherImport],
    'a quorum calls a survivor that has not served': [listening(survivor), member({ standing: 'Quorum' })],
    'a quorum calls a recovered copy': [copy, member()],
    'a minority calls a wiped member that has not served': [listening(wiped), minority],
    'the leader calls a wiped member that serves': [wiped, member()],
    'a quorum calls a restored member that has not served': [listening(restored), member()],
  },
  NeitherStops: {
    'an import of another etcd cluster calls a forced import': [forcedImport, { ...otherImport, expectedEtcdId: 'e2' }],
    'an unrelated cluster calls a survivor': [survivor, { ...member(), clusterId: 'other' }],
    'a survivor of an unrelated cluster calls': [survivor, recovered('3', 'other')],
    'an earlier survivor calls': [survivor, recovered('1')],
    'a survivor calls a copy': [copy, recovered('3')],
    'a survivor calls a wiped member': [listening(wiped), recovered('3')],
    'a name resolves to the wrong machine': [survivor, member({ listedAddress: 'other:2380' })],
    'a minority calls a survivor that has not served': [listening(survivor), minority],
    'a minority calls a restored member': [listening(restored), minority],
    'the old cluster calls a restored member that serves': [restored, member()],
    'the caller lists another name': [listening(wiped), member({ listedName: 'other' })],
    'a cluster with another token calls a member that serves': [wiped, member({ tokenHash: 'other' })],
    'a follower, which may be stale, calls a member that serves': [wiped, member({ standing: 'Quorum' })],
    'the called cluster has grown': [grown(wiped), member()],
  },
};

for (const [resolution, situations] of Object.entries(cases)) {
  for (const [situation, [called, caller]] of Object.entries(situations)) {
    test(`${resolution} if ${situation}`, () => assert.equal(resolveFork(called, caller), resolution));
  }
}
