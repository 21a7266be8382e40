/**
 * The rule for a cluster that is not the primary: its refusal means that the attempt had no effect, so the call tries
 * the next endpoint. That is also safe after an attempt with an unknown outcome, because the retry states its age, and
 * a cluster that may have copied that attempt does not apply it.
 */
import { QuorateError } from '../errors.ts';

/** `Fenced`: a switchover is in progress, after which this cluster or its standby is the primary. */
export type Standing = 'Standby' | 'Fenced' | 'Replaced';

/** The default is `UntilAllRefuse`: the call fails once every endpoint is a standby, or every endpoint is replaced. */
export type PrimarySearch = 'None' | 'UntilAllRefuse' | 'UntilTimeout';

/** A fence has no error code of its own. node/store/commands/refusal-phrases.ts keeps this text stable. */
const FENCED_REFUSAL = 'has taken over or is taking over';

/** Returns null for any other error. */
export function findStanding({ code, message }: QuorateError): Standing | null {
  if (code === 'replaced') return 'Replaced';
  if (code !== 'follower') return null;
  return message.includes(FENCED_REFUSAL) ? 'Fenced' : 'Standby';
}

export function isNotPrimary(error: unknown): boolean {
  return error instanceof QuorateError && findStanding(error) !== null;
}

/** The refusal of a read for a member that reports this replication state, or null for the primary. */
export function refusalOfState(endpoint: string, state: string): QuorateError | null {
  if (state === 'Primary' || state === 'Promoted') return null;
  const role = state === 'Fenced' ? `is fenced for a cluster that ${FENCED_REFUSAL}` : 'belongs to a standby';
  const message = `${endpoint} ${role}, so its data may be outdated: read from the primary`;
  return new QuorateError('follower', message, { status: 409 });
}
