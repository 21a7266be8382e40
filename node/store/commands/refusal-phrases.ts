/**
 * The phrases by which clients and `quorate follow` distinguish refusals that share an error code. They are part of the protocol:
 * released members send them, and released commands look for them. Never reword them.
 */
export const REFUSAL_PHRASES = {
  Fenced: 'has taken over or is taking over',
  FenceLifted: 'has already been lifted',
  IncompleteCopy: 'this standby has no complete copy',
  Replaced: 'this cluster was replaced by cluster',
  CertificateLacksRoot: '--admin-certificates',
} as const;
