/** The write path of all services: proposes the command and maps rejections to etcd's errors. */
import type { WriteOptions } from '../../server/api/types.ts';
import type { Command, Failed, Result } from '../../store/types.ts';
import type { EtcdContext } from '../context.ts';
import { errorOfCode } from '../errors.ts';
import type { Call } from '../grpc/call.ts';

type Kind = Exclude<Result, Failed>['kind'];
type ResultOf<K extends Kind> = Extract<Result, { readonly kind: K }>;

/**
 * @param kind the command's expected result kind
 * @throws GrpcError if the command was rejected without effect; RequestError
 */
export async function write<K extends Kind>(
  etcd: EtcdContext,
  command: Command,
  kind: K,
  call: Call,
  options: WriteOptions = whileCallLasts(call),
): Promise<ResultOf<K>> {
  const result = await etcd.memberOf(call).perform('propose', command, options);
  if (result.kind === 'Failed') throw errorOfCode(result.code, result.message);
  if (result.kind !== kind) throw new Error(`unexpected result ${result.kind} for ${command.kind}`);
  return result as ResultOf<K>;
}

export function whileCallLasts(call: Call): WriteOptions {
  const { timeoutMs, maxWaitMs, request } = call;
  return { timeoutMs, maxWaitMs, request, isWanted: () => !call.isOver };
}
