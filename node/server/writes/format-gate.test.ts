/** Tests that an older member never receives an entry that it does not know, which would stop it. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../../test/harness/manual-clock.ts';
import { AUTHORS_FORMAT, NEWEST_FORMAT, OLDEST_FORMAT } from '../../formats/data-formats.ts';
import type { RaftCore } from '../../raft/types.ts';
import { RequestError } from '../../runtime/request-error.ts';
import { BY_MEMBER } from '../../store/auth/proposer.ts';
import { decodeProposal } from '../../store/codec/codec.ts';
import { firstFormatOf } from '../../store/commands.ts';
import { everyCommand } from '../../store/testing/every-command.ts';
import { put } from '../../store/testing/store-under-test.ts';
import type { Command, Proposal } from '../../store/types.ts';
import type { Network } from '../../transport/types.ts';
import { silentObserver } from '../observer.ts';
import type { KnownLeader } from '../peers/known-leader.ts';
import { WritePath } from './write-path.ts';

const puts = Array.from({ length: 129 }, (_, n) => put(`k${n}`, ''));
const commands: readonly Command[] = [...everyCommand, { kind: 'Txn', compares: [], success: puts, failure: [] }];

const OPTIONS = { timeoutMs: 1000, proposer: BY_MEMBER };

/** The write path of a leader, and its proposals to the core. */
function leaderIn(clusterFormat: number): { readonly path: WritePath; readonly proposed: Proposal[] } {
  const proposed: Proposal[] = [];
  const take = (data: readonly Uint8Array[]) => {
    for (const entry of data) proposed.push(decodeProposal(entry));
    return { accepted: true, term: 1, firstIndex: proposed.length } as const;
  };
  const core: Pick<RaftCore, 'term' | 'propose' | 'proposeConfiguration'> = {
    term: 1,
    propose: take,
    proposeConfiguration: (entry) => take([entry]),
  };
  const path = new WritePath({
    raft: core as RaftCore,
    leader: { id: 1, isSelf: true, isKnown: true } as KnownLeader,
    network: { peers: () => [] } as unknown as Network,
    clock: new ManualClock(),
    observer: silentObserver,
    origin: 1,
    limits: { maxProposalsInFlight: 100, maxProposalBytesInFlight: 1 << 20 },
    clusterFormat: () => clusterFormat,
    isGrowthRefused: () => false,
    schedule: () => undefined,
  });
  path.roleChanged(true, 0);
  return { path, proposed };
}

for (let format = OLDEST_FORMAT; format <= NEWEST_FORMAT; format += 1) {
  test(`a cluster of format ${format} accepts exactly the commands of that format`, async () => {
    const { path, proposed } = leaderIn(format);
    const refusals: Promise<void>[] = [];
    for (const command of commands) {
      const outcome =
        command.kind === 'ChangeMembership'
          ? path.submitConfiguration(command, OPTIONS)
          : path.submit(command, OPTIONS);
      if (firstFormatOf(command) <= format) outcome.catch(() => undefined);
      else refusals.push(assert.rejects(outcome, isRefusedByFormat));
    }
    path.handOver();
    await Promise.all(refusals);
    const known = commands.filter((command) => firstFormatOf(command) <= format);
    assert.deepEqual(new Set(proposed.map(({ command }) => command)), new Set(known));
    assert.equal(refusals.length === 0, format === NEWEST_FORMAT);
  });
}

test('an entry carries a prescan only if all members support that', () => {
  const prescan = { revision: 1, firstFailures: new Map(), result: 'Fits' } as const;
  for (const format of [6, 7]) {
    const { path, proposed } = leaderIn(format);
    void path.submit(commands[0]!, { ...OPTIONS, prescan, proposer: BY_MEMBER });
    path.handOver();
    assert.deepEqual(proposed[0]!.prescan, format === 7 ? prescan : undefined);
  }
});

test('an entry records its user only if all members support authors', () => {
  for (const [format, user] of [
    [AUTHORS_FORMAT - 1, undefined],
    [AUTHORS_FORMAT, 'ann'],
  ] as const) {
    const { path, proposed } = leaderIn(format);
    path.submit(put('a', '1'), { ...OPTIONS, user: 'ann', proposer: BY_MEMBER }).catch(() => undefined);
    path.handOver();
    assert.deepEqual(
      proposed.map((proposal) => proposal.user),
      [user],
    );
  }
});

function isRefusedByFormat(error: unknown): boolean {
  return error instanceof RequestError && error.code === 'invalid_request' && /upgrade all members/.test(error.message);
}
