/** Decides which frames may overtake bulk data. */
import type { PeerFrame } from '../types.ts';

/**
 * A heartbeat, vote or acknowledgement behind megabytes of data could cost a leader its leadership. Of Raft's messages,
 * only AppendRequests must stay in order, so that a follower sees no gaps.
 *
 * @param isUrgent see `Network.send`
 */
export function splitByUrgency(
  frame: PeerFrame,
  isUrgent: boolean,
): { readonly urgent: PeerFrame | null; readonly ordered: PeerFrame | null } {
  if (frame.kind !== 'Raft') return isUrgent ? { urgent: frame, ordered: null } : { urgent: null, ordered: frame };
  const urgent = frame.messages.filter(({ kind }) => kind !== 'AppendRequest');
  const ordered = frame.messages.filter(({ kind }) => kind === 'AppendRequest');
  return {
    urgent: urgent.length === 0 ? null : { kind: 'Raft', messages: urgent },
    ordered: ordered.length === 0 ? null : { kind: 'Raft', messages: ordered },
  };
}
