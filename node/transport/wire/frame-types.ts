/**
 * The first byte of a frame body. `Hello`, `Welcome` and `Refused` must never change their number or encoding, so that
 * incompatible builds can still report the incompatibility to each other.
 */
export const FrameType = {
  Hello: 1,
  Welcome: 2,
  Refused: 3,
  Goodbye: 4,
  Ping: 5,
  Pong: 6,
  Inquiry: 7,
  Reply: 8,

  Raft: 16,
  ForwardedProposals: 17,
  ForwardRefused: 18,
  Call: 19,
  CallReply: 20,
  /** A sequence number, followed by one of the five frames above. */
  Numbered: 21,

  SnapshotOffer: 32,
  SnapshotAccepted: 33,
  SnapshotDeclined: 34,
  SnapshotChunk: 35,
  SnapshotAck: 36,
  SnapshotComplete: 37,
  SnapshotInstalled: 38,
  SnapshotFailed: 39,
} as const;
export type FrameType = (typeof FrameType)[keyof typeof FrameType];
