/** Injects plausible mistakes into the confirmation of reads. Each must cause a stale read in its scenario. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import type { TRAPS, TrapName } from '../reads/traps.ts';
import { type Mutation, withBug } from './tree-with-bug.ts';

const file = 'node/raft/reads.ts';
const QUORUM = 'hasQuorum(core.configuration, (voter) => voter === core.id || voter === request.from)';

const bugs: Record<TrapName, Mutation> = {
  'a minority of five': {
    name: 'takes any two voters for a quorum',
    file,
    find: QUORUM,
    replace: 'core.configuration.voters.includes(request.from)',
  },
  'a learner': {
    name: "counts a learner's request",
    file,
    find: QUORUM,
    replace: 'core.configuration.voters.length <= 3 && leader.peers.has(request.from)',
  },
  'a removed follower': {
    name: "counts a removed follower's request",
    file,
    find: QUORUM,
    replace: 'core.configuration.voters.length <= 3 && !core.configuration.learners.includes(request.from)',
  },
  'a joint configuration': {
    name: 'counts a request in only one half of a joint configuration',
    file,
    find: QUORUM,
    replace: QUORUM.replace('core.configuration', '{ ...core.configuration, leaving: null }'),
  },
  'a new leader': {
    name: 'responds to a request before it has committed in its term',
    file,
    find: 'isConfirmed && mayServeReads(core, leader)',
    replace: 'isConfirmed && !isWithholding(core)',
  },
  'a delayed request': {
    name: "lets a follower's request confirm its own reads",
    file,
    find: '  const isConfirmed =',
    replace:
      'leader.peers.get(request.from).readCounter = core.readCounter; confirmReads(core, leader); const isConfirmed =',
  },
  'a delayed response': {
    name: 'lets a late response complete later reads',
    file: 'node/raft/forwarded-reads.ts',
    find: 'return request?.requestIds;',
    replace: 'return request && [...request.requestIds, ...this.drop()];',
  },
  'a restarted follower': {
    name: 'reuses its request IDs after a restart',
    file: 'node/raft/core.ts',
    find: 'options.random() * READ_ID_RANGE',
    replace: 'options.random()',
  },
  'overlapping rounds': {
    name: 'confirms overlapping rounds together',
    file: 'node/raft/read-index.ts',
    find: '{ counter, index,',
    replace: '{ counter: this.oldest?.counter ?? counter, index,',
  },
  'a revoked lease': {
    name: 'renews a lease without confirming its leadership',
    file: 'node/server/leader-calls/leader-calls.ts',
    find: 'await reads.barrierUnlessSlow({ timeoutMs: this.#deps.electionTimeoutMs, mayForward: false })',
    replace: 'true',
  },
};

for (const [trap, bug] of Object.entries(bugs)) {
  test(`the simulation finds a member that ${bug.name}`, () =>
    withBug(bug, async (root) => {
      const mutated = (await import(join(root, 'test/simulation/reads/traps.ts'))) as { TRAPS: typeof TRAPS };
      await assert.rejects(mutated.TRAPS[trap as TrapName], /a read saw revision|was reported as live/);
    }));
}
