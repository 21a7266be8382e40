import assert from 'node:assert/strict';
import { BY_MEMBER } from '../../node/store/cluster/auth/proposer.ts';
import type { Machine } from './machine/machine.ts';
import type { Scenario } from './scenario.ts';

const TIMEOUT_MS = 5_000;

/** Starts an empty member and adds it as a learner. */
export async function addLearner(scene: Scenario, machine: Machine): Promise<void> {
  machine.start();
  await scene.until('it runs', () => machine.member !== null && machine.incarnation !== null);
  const leader = scene.leader()!;
  const { name, address: peerAddress } = machine;
  const incarnation = machine.incarnation!;
  const added = await scene.ask(leader, (member) =>
    member.changeMembership({ kind: 'AddLearner', name, peerAddress, incarnation }, null, {
      timeoutMs: TIMEOUT_MS,
      proposer: BY_MEMBER,
    }),
  );
  assert.ok('response' in added, JSON.stringify(added));
  const peers = [{ id: leader.memberId!, peerAddress: leader.address, incarnation: leader.incarnation! }];
  const memberId = added.response.id;
  const record = { clusterId: scene.cluster.clusterId, memberId, incarnation, peers };
  assert.ok('response' in (await scene.ask(machine, (member) => member.join(record))));
  await scene.until('it has caught up', () => machine.member?.phase.state === 'Member' && scene.isSettled());
}
