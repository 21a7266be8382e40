/**
 * Pure rules for which members may connect to each other. The caller sends its hello first. The listener responds with
 * its own hello or refuses, and then the caller may also refuse. Any mix-up of members or clusters, such as a reused
 * pod address, a wiped data directory or a restored backup, is caught here before it can reach the Raft log.
 */

import { isReleaseTooOld, OLDEST_PEER_RELEASE } from '../../formats/peer-releases.ts';
import type { MemberId } from '../../raft/types.ts';
import type { Expected, ForkHandler, Hello, RefusedHandshake } from '../types.ts';

/** The members known to this member; null until it knows any, and while it stops. */
export type Roster = {
  /** The incarnation (the random ID of a data directory) of each listed member and each connected unknown peer. */
  readonly incarnations: ReadonlyMap<MemberId, string>;
  /** See `Network.setPeers`. */
  readonly lastMemberId: MemberId;
  readonly mayAcceptUnknownPeers: boolean;
  /** The hello of the process that this member has reached by dialing the caller's member, while it is connected. */
  readonly reached?: Hello | undefined;
} | null;

/**
 * Returns why the caller `theirs` is refused; null if it is accepted. `expected` must be this member. If this member
 * has taken over another member's address, callers may reach it by mistake. Accepting such a connection would replace
 * the caller's proper stream to this member.
 */
export function refuseCaller(
  own: Hello,
  roster: Roster,
  theirs: Hello,
  expected: Expected,
  forks?: ForkHandler,
): RefusedHandshake | null {
  const foreign = refuseCluster(own, theirs);
  if (foreign?.code === 'ClusterIdMismatch' && forks?.supersedes(theirs, expected)) {
    return { ...foreign, supersededBy: own.clusterId };
  }
  return foreign ?? refuseIdentity(expected, own) ?? refuseMember(own, roster, theirs);
}

/** Returns why we refuse `theirs`, which responded when we dialed `expected`; null if it is accepted. */
export function refuseResponder(own: Hello, expected: Expected, theirs: Hello): RefusedHandshake | null {
  return refuseCluster(own, theirs) ?? refuseIdentity(expected, theirs);
}

function refuseCluster(own: Hello, theirs: Hello): RefusedHandshake | null {
  if (theirs.clusterId !== own.clusterId) {
    return refusal(
      'ClusterIdMismatch',
      `member ${own.memberId} belongs to cluster ${own.clusterId}, member ${theirs.memberId} to cluster ${theirs.clusterId}`,
    );
  }
  // The refused member parses the code as a closed enum, and some of the other codes would park it.
  if (isReleaseTooOld(theirs.version)) {
    return refusal(
      'FormatTooNew',
      `member ${theirs.memberId} runs ${theirs.version}, but member ${own.memberId} requires ${OLDEST_PEER_RELEASE} or later: ` +
        `upgrade all members to ${OLDEST_PEER_RELEASE} first, or stop all members and upgrade them together`,
    );
  }
  if (own.oldestFormat > theirs.format || theirs.oldestFormat > own.format) {
    return refusal(
      'FormatTooNew',
      `member ${own.memberId} supports formats ${own.oldestFormat} to ${own.format}, but member ` +
        `${theirs.memberId} supports formats ${theirs.oldestFormat} to ${theirs.format}`,
    );
  }
  return null;
}

function refuseIdentity(expected: Expected, responder: Hello): RefusedHandshake | null {
  if (responder.memberId !== expected.id) {
    return refusal(
      'MemberIdMismatch',
      `expected member ${expected.id} at this address, but member ${responder.memberId} responded`,
    );
  }
  // The responder is the wrong member. Do not use `IncarnationMismatch`, because the caller would conclude that its own
  // identity is invalid and stop participating.
  const refused = refuseIncarnation(responder, expected.incarnation);
  return refused === null ? null : refusal('MemberIdMismatch', refused.message);
}

function refuseMember(own: Hello, roster: Roster, theirs: Hello): RefusedHandshake | null {
  if (roster === null) return refusal('NotReady', `member ${own.memberId} is starting or stopping; retry later`);
  if (theirs.memberId === own.memberId) {
    return refusal(
      'MemberIdMismatch',
      `incarnation ${theirs.incarnation} claims to be member ${theirs.memberId}, but connected to that member, ` +
        `incarnation ${own.incarnation}`,
    );
  }
  const known = roster.incarnations.get(theirs.memberId);
  // The member was added by peer address only. Its incarnation is in an entry that this member has not applied yet.
  if (known === '')
    return refusal(
      'NotReady',
      `member ${own.memberId} does not know the incarnation of member ${theirs.memberId} yet; retry later`,
    );
  if (known !== undefined) return refuseIncarnation(theirs, known) ?? refuseCopy(theirs, roster.reached);
  if (theirs.memberId <= roster.lastMemberId) {
    return refusal(
      'Removed',
      `member ${theirs.memberId} was removed from cluster ${own.clusterId}: IDs up to ${roster.lastMemberId} ` +
        'have been assigned, and it is not a member',
    );
  }
  for (const [id, incarnation] of roster.incarnations) {
    if (incarnation !== theirs.incarnation) continue;
    return refusal(
      'MemberIdMismatch',
      `incarnation ${incarnation} is member ${id}, but claims to be member ${theirs.memberId}`,
    );
  }
  if (roster.mayAcceptUnknownPeers) return null;
  return refusal(
    'UnknownMember',
    `member ${theirs.memberId} is not known to member ${own.memberId}, which has reached its limit of unknown peers`,
  );
}

/** A process with a copy of a member's data directory would otherwise displace that member's stream. */
function refuseCopy(theirs: Hello, reached: Hello | undefined): RefusedHandshake | null {
  if (reached === undefined || reached.runId === theirs.runId) return null;
  return refusal(
    'NotReady',
    `another process is connected as member ${theirs.memberId}, at ${reached.peerAddress}. If the process at ` +
      `${theirs.peerAddress} runs on a copy of its data directory, stop the copy`,
  );
}

function refuseIncarnation(theirs: Hello, known: string): RefusedHandshake | null {
  if (theirs.incarnation === known) return null;
  return refusal(
    'IncarnationMismatch',
    `member ${theirs.memberId} is incarnation ${known}, but incarnation ${theirs.incarnation} claims to be ` +
      'this member',
  );
}

function refusal(code: RefusedHandshake['code'], message: string): RefusedHandshake {
  return { code, message };
}
