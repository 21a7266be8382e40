/**
 * Checks each restart of a serving member with a template that has failed in an earlier such restart. The quorum must be
 * able to spare a voter, the member must be restorable, and the delay must double with each failure.
 */
import { annotations, parsePodName, type SetName, setName } from '../../../operator/api/names.ts';
import type { Outlook } from '../../../operator/decide/testing/consequences.ts';
import { raftClusterKind, readCluster } from '../../../operator/observe/cluster-kind.ts';
import { templateHash } from '../../../operator/resources/pod-template.ts';
import type { Live, ObjectStore } from './object-store.ts';
import { NAME, NAMESPACE, type StoredCluster } from './stored-cluster.ts';

const FIRST_RETRY_MS = 60_000;
export const LONGEST_RETRY_MS = 64 * FIRST_RETRY_MS;

/** How far the status postpones the next trial beyond `retryAt`. This excuses no wait while a member is down. */
export function extraTrialDelayMs(cluster: StoredCluster): number {
  const { rollout, members = [] } = cluster.status();
  const isMemberDown = members.some(({ memberID, ready }) => memberID !== undefined && !ready);
  if (rollout?.nextTrialAt === undefined || isMemberDown) return 0;
  return Date.parse(rollout.nextTrialAt) - Date.parse(rollout.retryAt!);
}

type Failure = { readonly set: SetName; readonly hash: string; readonly atMs: number };

export class RetryChecker {
  readonly #store: ObjectStore;
  readonly #nowMs: () => number;
  /** For each member that the operator has stopped, the spec's template at that time, until it serves or fails. */
  readonly #restarting = new Map<string, string>();
  /** The failed restarts with the spec's template. */
  #failures: readonly Failure[] = [];

  constructor(store: ObjectStore, nowMs: () => number) {
    this.#store = store;
    this.#nowMs = nowMs;
  }

  /** @param failing the pods that their template keeps from running */
  recordFailures(failing: readonly Live[]): void {
    const added = failing
      .filter(({ metadata }) => this.#restarting.get(metadata.name) === metadata.annotations![annotations.templateHash])
      .map(({ metadata }) => ({
        set: parsePodName(NAME, metadata.name)!.set,
        hash: metadata.annotations![annotations.templateHash]!,
        atMs: this.#nowMs(),
      }));
    for (const { metadata } of failing) this.#restarting.delete(metadata.name);
    this.#failures = [...this.#failures, ...added].filter(({ set, hash }) => hash === this.#wantedHash(set));
  }

  /** An operator that has lost its status cannot know of earlier failures. */
  forgetFailures(): void {
    this.#failures = [];
  }

  /** Returns the invariants that a reconciliation has violated. */
  check(before: Outlook, after: Outlook): string[] {
    for (const name of after.serving) this.#restarting.delete(name);
    const stopped = before.serving.filter((name) => after.members.includes(name) && !after.serving.includes(name));
    for (const name of stopped) this.#restarting.set(name, this.#wantedHash(parsePodName(NAME, name)!.set));
    return stopped.flatMap((name) => {
      const problem = this.#findProblem(parsePodName(NAME, name)!.set, before);
      return problem === null ? [] : [`${name} is restarted with a template that is known to fail, ${problem}`];
    });
  }

  #findProblem(set: SetName, { voters }: Outlook): string | null {
    const last = this.#failures.at(-1);
    const live = this.#store.get('StatefulSet', NAMESPACE, setName(NAME, set));
    if (last === undefined || live === null) return null;
    const { template } = live['spec'] as { template: Live };
    if (template.metadata.annotations?.[annotations.templateHash] !== this.#wantedHash(set)) return null;
    if (voters.length <= 2) return 'with at most two voters';
    if (live.metadata.annotations?.[annotations.provenTemplate] === undefined) return 'without a proven template';
    const delayMs = Math.min(LONGEST_RETRY_MS, FIRST_RETRY_MS * 2 ** (this.#failures.length - 1));
    return this.#nowMs() - last.atMs < delayMs ? `less than ${delayMs / 1000} s after the last failure` : null;
  }

  #wantedHash(set: SetName): string {
    const cluster = readCluster(this.#store.get(raftClusterKind.kind, NAMESPACE, NAME)!);
    return templateHash(cluster, { image: cluster.spec.image ?? cluster.status.image ?? '' }, set);
  }
}
