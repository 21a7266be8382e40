/** Reads the generated Secrets of one RaftCluster, including those that the cache lacks because they have no label. */

import type { Clock } from '../../platform/runtime/clock.ts';
import { labels } from '../api/names.ts';
import type { OperatorCaches } from '../cache/caches.ts';
import { type Secret, secretKind } from '../kube/kinds.ts';
import type { KubeApi, ObjectName, Stored } from '../kube/types.ts';

/** How long the operator remembers a Secret that it cannot watch, and the absence of one. */
export const UNWATCHED_SECRET_MS = 60_000;
export const MISSING_SECRET_MS = 5_000;

export type SecretReaderParts = {
  readonly api: KubeApi;
  readonly caches: Pick<OperatorCaches, 'secrets'>;
  readonly clock: Pick<Clock, 'nowMs'>;
};

export class SecretReader {
  readonly #unlabeled = new Map<string, { readonly secret: Stored<Secret> | null; readonly untilMs: number }>();

  /** @throws KubeError */
  async read(
    { namespace, name }: ObjectName,
    { api, caches, clock }: SecretReaderParts,
  ): Promise<Stored<Secret> | null> {
    const cached = caches.secrets.get(namespace, name);
    if (cached !== null) {
      this.#unlabeled.delete(name);
      return cached;
    }
    const known = this.#unlabeled.get(name);
    if (known !== undefined && clock.nowMs() < known.untilMs) return known.secret;
    const found = await api.get(secretKind, { namespace, name });
    // A labeled Secret is about to arrive in the cache. A remembered copy could outlive its deletion.
    const secret = found?.metadata.labels?.[labels.cluster] === undefined ? found : null;
    const untilMs = clock.nowMs() + (secret === null ? MISSING_SECRET_MS : UNWATCHED_SECRET_MS);
    this.#unlabeled.set(name, { secret, untilMs });
    return secret;
  }
}
