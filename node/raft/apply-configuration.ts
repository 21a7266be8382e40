/**
 * A configuration takes effect when it is applied, as in etcd-io/raft. In the thesis, it takes effect when appended.
 */
import { assertValidConfiguration } from './configuration.ts';
import type { Core, LeaderState } from './core.ts';
import { countVotes } from './election.ts';
import { commitIfQuorum } from './leader.ts';
import { abortTransfer, nominateSuccessor } from './leadership-transfer.ts';
import { confirmReads } from './reads.ts';
import { loseElection, stepDown, trackPeers } from './transitions.ts';
import type { Configuration } from './types.ts';

export function applyConfiguration(core: Core, index: number, configuration: Configuration): void {
  assertValidConfiguration(configuration);
  if (index <= core.configuredThrough) return; // an old configuration never replaces a newer one
  core.configuredThrough = index;
  core.configuration = configuration;
  const { state } = core;
  if (state.role === 'Leader') reconfigureLeader(core, state);
  else if (state.role !== 'Follower') {
    if (core.isVoter) countVotes(core, state);
    else loseElection(core, 'Rejected');
  }
}

function reconfigureLeader(core: Core, leader: LeaderState): void {
  trackPeers(core, leader, true);
  if (!core.isVoter) {
    nominateSuccessor(core, leader);
    stepDown(core, leader, 'Removed');
    return;
  }
  if (leader.transfer !== null && !core.configuration.voters.includes(leader.transfer.to)) abortTransfer(core, leader);
  // The new quorum may be smaller, so the existing acknowledgements may now be enough.
  commitIfQuorum(core, leader);
  confirmReads(core, leader);
}
