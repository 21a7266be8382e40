/** Reads the restart requests that other tools write into a StatefulSet's pod template. */
import { annotations, memberContainer } from './names.ts';

type Variable = { readonly name: string; readonly value?: string };
type PodLike = {
  readonly metadata?: { readonly annotations?: Readonly<Record<string, string>> };
  readonly spec?: { readonly containers: readonly { readonly name: string; readonly env?: readonly Variable[] }[] };
};

/** Stakater Reloader requests a restart by setting such a variable to the hash of a Secret or ConfigMap. */
export function isReloaderVariable({ name }: Variable): boolean {
  return /^STAKATER_.*_(?:SECRET|CONFIGMAP)$/.test(name);
}

/** Identifies the last request by `kubectl rollout restart` or Reloader; null if there was none. */
export function readRestartRequest({ metadata, spec }: PodLike): string | null {
  const variables = spec?.containers.find(({ name }) => name === memberContainer)?.env ?? [];
  const requests = [
    metadata?.annotations?.[annotations.kubectlRestartedAt],
    ...variables.filter(isReloaderVariable).map(({ value }) => value),
  ];
  return requests.filter((request) => request !== undefined).join(' ') || null;
}
