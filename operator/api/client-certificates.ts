/** Reads from a pod or a pod template whether its member requires client certificates. */
import { memberContainer } from './names.ts';

export const requireCertificateFlag = 'client-tls-require-client-cert';

type PodLike = {
  readonly spec?: { readonly containers: readonly { readonly name: string; readonly args?: readonly string[] }[] };
};

export function isCertificateArgument(argument: string): boolean {
  return argument === `--${requireCertificateFlag}`;
}

export function hasCertificateArgument({ spec }: PodLike): boolean {
  return spec?.containers.find(({ name }) => name === memberContainer)?.args?.some(isCertificateArgument) ?? false;
}
