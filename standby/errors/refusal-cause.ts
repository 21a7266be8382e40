/** Classifies the refusals that have no error code of their own. No other file of this module matches message text. */
import { QuorateError, type QuorateErrorCode } from '../../client/errors.ts';
import { Code, GrpcError } from '../../node/etcd/grpc/status.ts';
import { REFUSAL_PHRASES } from '../../node/store/commands/index.ts';

const HTTP_CAUSES = [
  ['FenceLifted', 'follower'],
  ['CertificateLacksRoot', 'permission_denied'],
] as const satisfies readonly (readonly [keyof typeof REFUSAL_PHRASES, QuorateErrorCode])[];

/** etcd's API identifies its errors by their text (api/v3rpc/rpctypes/error.go). */
const GRPC_CAUSES = [
  ['IncompleteCopy', REFUSAL_PHRASES.IncompleteCopy],
  ['Fenced', REFUSAL_PHRASES.Fenced],
  ['Compacted', 'has been compacted'],
  ['AuthDisabled', 'authentication is not enabled'],
  ['WrongPassword', 'authentication failed'],
  // A failed login on a replaced cluster has both phrases.
  ['Fenced', REFUSAL_PHRASES.Replaced],
  ['TokenOutdated', 'auth token'],
  ['TokenOutdated', 'auth store is old'],
  ['TokenMissing', 'user name is empty'],
  ['PermissionDenied', 'permission denied'],
  ['OtherMemberError', 'etcdserver: '],
] as const;

type RefusalCause = (typeof HTTP_CAUSES | typeof GRPC_CAUSES)[number][0] | 'NoAuthStatusMethod';

/** Returns null for any other error. */
export function classifyRefusal(error: unknown): RefusalCause | null {
  if (error instanceof QuorateError) {
    const { code, message } = error;
    return HTTP_CAUSES.find(([cause, own]) => code === own && message.includes(REFUSAL_PHRASES[cause]))?.[0] ?? null;
  }
  if (!(error instanceof GrpcError)) return null;
  if (error.code === Code.Unimplemented && error.message.includes('AuthStatus')) return 'NoAuthStatusMethod';
  return GRPC_CAUSES.find(([, phrase]) => error.message.includes(phrase))?.[0] ?? null;
}
