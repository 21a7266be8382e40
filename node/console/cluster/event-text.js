/** Puts the API's states and reasons into words. A newer member can send an unknown reason, which stays as it is. */

/** @satisfies {Record<import('../../../client/api/status.ts').ParkedReason, string>} */
const parkedPhrases = {
  Starting: 'is starting',
  Stopped: 'is shutting down',
  NoData: 'has no data, and is waiting to bootstrap or join a cluster',
  NotAMember: 'is parked because the cluster does not recognize its data directory',
  Removed: 'is parked because it was removed from the cluster',
  ForeignCluster: 'is parked because its peers belong to another cluster',
  Damaged: 'is parked because its data is damaged',
  NewerFormat: 'is parked because a newer version wrote its data',
};

/** @type {Record<string, string>} */
const electionCauses = {
  Timeout: 'because it heard from no leader',
  LeaderLost: 'because it lost its connection to the leader',
  Start: 'after starting up',
  Transfer: 'because the leader chose it as its successor',
  Single: 'because it is the only voter',
};

/**
 * @param {string} name
 * @param {Pick<import('../../../client/api/status.ts').ApiStatus, 'state' | 'reason'>} status
 */
export function describeState(name, { state, reason }) {
  if (state === 'Member') return `${name} is running as a member of the cluster`;
  if (state === 'Joining') return `${name} is joining the cluster`;
  return `${name} ${reason === undefined ? 'is parked' : (parkedPhrases[reason] ?? `is parked: ${reason}`)}`;
}

/** @param {string} name @param {{ term: number, reason: string }} election */
export function describeElection(name, { term, reason }) {
  const cause = electionCauses[reason];
  return `${name} started an election for term ${term}${cause === undefined ? `: ${reason}` : ` ${cause}`}`;
}
