/** Puts a TLS handshake before each of the operator's calls to a member. */
import { QuorateError } from '../../../client/errors.ts';
import type { MemberTls } from '../../../operator/members/connections.ts';
import type { Members } from '../../../operator/members/types.ts';
import { mountedCertificate, parseCertificate, verificationError } from './certificates.ts';
import { NAMESPACE } from './stored-cluster.ts';
import type { World } from './world.ts';

/** @param credentialsFor the credentials that the operator chooses for a pod */
export function withHandshakes(
  api: Members,
  { store, members }: Pick<World, 'store' | 'members'>,
  credentialsFor: (pod: string) => Promise<MemberTls | null>,
): Members {
  async function handshake(name: string): Promise<string | null> {
    const pod = store.get('Pod', NAMESPACE, name);
    if (pod === null || members.directoryOf(name) === null) return null;
    return verificationError(parseCertificate(await credentialsFor(name)), mountedCertificate(store, pod, 'client'));
  }
  async function connect(names: readonly string[]): Promise<readonly string[]> {
    const errors = await Promise.all(names.map(handshake));
    if (!errors.includes(null)) {
      const cause = Object.assign(new Error('the certificate is rejected'), { code: errors[0] });
      throw new QuorateError('unreachable', `${cause.message} (${cause.code})`, { cause });
    }
    return names.filter((_, index) => errors[index] === null);
  }
  const toOne =
    <Rest extends unknown[], Result>(call: (name: string, ...rest: Rest) => Promise<Result>) =>
    async (name: string, ...rest: Rest) =>
      call((await connect([name]))[0]!, ...rest);
  const toAny =
    <Rest extends unknown[], Result>(call: (names: readonly string[], ...rest: Rest) => Promise<Result>) =>
    async (names: readonly string[], ...rest: Rest) =>
      call(await connect(names), ...rest);
  return {
    ...api,
    status: toOne(api.status),
    bootstrap: toOne(api.bootstrap),
    join: toOne(api.join),
    recover: toOne(api.recover),
    stopTogether: toOne(api.stopTogether),
    cluster: toAny(api.cluster),
    addMember: toAny(api.addMember),
    promote: toAny(api.promote),
    remove: toAny(api.remove),
    replaceVoters: toAny(api.replaceVoters),
    transferLeader: toAny(api.transferLeader),
  };
}
