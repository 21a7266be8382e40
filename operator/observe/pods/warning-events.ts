/**
 * Reads the Kubernetes warning events that explain why a pod is not created or started, such as a missing Secret, a
 * quota or an admission policy. Only events carry this information. There are too many to cache, so they are read on
 * demand per object.
 */

import type { Clock } from '../../../platform/runtime/clock.ts';
import { stableMessage } from '../../api/stable-message.ts';
import { isKubeError } from '../../kube/errors.ts';
import { type Event, eventKind } from '../../kube/kinds.ts';
import type { KubeApi, Stored } from '../../kube/types.ts';
import { findName, replaceName, splitWords } from './message-patterns.ts';

export type Warned = {
  readonly namespace: string;
  /**
   * Selects the events of one object by UID, or those of all ReplicaSets in the namespace. The latter is for callers
   * that do not know the name of their ReplicaSet.
   */
  readonly by: { readonly uid: string } | 'ReplicaSets';
};

export type WarningEvent = {
  readonly reason: string;
  /** The original text, for classification. */
  readonly note: string;
  /** The text for the status, without the parts that differ between attempts. */
  readonly message: string;
  readonly firstMs: number;
  readonly lastMs: number;
};

/** The current warnings, oldest first, so that a new warning does not change the first entry. */
export type WarningsOf = (object: Warned) => Promise<readonly WarningEvent[]>;

/** How long a result is cached. The cache is needed because a cluster with a missing pod is reconciled frequently. */
const GOOD_FOR_MS = 10_000;
/**
 * Warnings older than this are ignored, because Kubernetes repeats the warning about a persistent problem at least this
 * often. The StatefulSet controller backs off for up to 1,000 s.
 */
const GIVEN_WITHIN_MS = 20 * 60_000;

export class Warnings {
  readonly #api: Pick<KubeApi, 'list'>;
  readonly #clock: Pick<Clock, 'wallMs'>;
  readonly #responses = new Map<string, { readonly atMs: number; readonly events: Promise<readonly WarningEvent[]> }>();

  constructor(api: Pick<KubeApi, 'list'>, clock: Pick<Clock, 'wallMs'>) {
    this.#api = api;
    this.#clock = clock;
  }

  readonly of: WarningsOf = ({ namespace, by }) => {
    const nowMs = this.#clock.wallMs();
    for (const [key, { atMs }] of this.#responses) if (nowMs - atMs >= GOOD_FOR_MS) this.#responses.delete(key);
    const fieldSelector = by === 'ReplicaSets' ? 'type=Warning,regarding.kind=ReplicaSet' : `regarding.uid=${by.uid}`;
    const key = `${namespace} ${fieldSelector}`;
    const known = this.#responses.get(key);
    if (known !== undefined) return known.events;
    const events = this.#read(namespace, fieldSelector, nowMs);
    this.#responses.set(key, { atMs: nowMs, events });
    return events;
  };

  /** Returns no warnings if events cannot be read. A missing explanation must not fail a reconciliation. */
  async #read(namespace: string, fieldSelector: string, nowMs: number): Promise<readonly WarningEvent[]> {
    try {
      const { items } = await this.#api.list(eventKind, { namespace, fieldSelector });
      return (
        dropResolvedVolumeWarnings(items)
          .filter(({ type }) => type !== 'Normal')
          // A pod's status reports scheduling problems. The event would outlive them, and hide the current problem.
          .filter(({ reason }) => reason !== 'FailedScheduling')
          .filter((event) => nowMs - lastMs(event) < GIVEN_WITHIN_MS)
          .toSorted((a, b) => firstMs(a) - firstMs(b))
          .filter(({ note }) => note)
          .map(readWarning)
      );
    } catch (error) {
      if (isKubeError(error)) return [];
      throw error;
    }
  }
}

/**
 * The kubelet creates the sandbox and pulls images only after it has mounted all volumes. The pod's status does not show
 * that progress, so an earlier warning would blame the disk for a slow pull.
 */
function dropResolvedVolumeWarnings(events: readonly Stored<Event>[]): Stored<Event>[] {
  const laterSteps = events.filter(({ reason }) => /^(FailedCreatePodSandBox|Pulling|Pulled)$/.test(reason ?? ''));
  const mountedMs = Math.max(0, ...laterSteps.map(lastMs));
  return events
    .filter((event) => !isVolumeFailure(event) || lastMs(event) > mountedMs)
    .filter((event) => !events.some((other) => endsAttachFailure(other, event)));
}

/** Example: the disk arrives from a lost node after six minutes, and its file system check takes ten more. */
function endsAttachFailure(success: Stored<Event>, failure: Stored<Event>): boolean {
  if (success.reason !== 'SuccessfulAttachVolume' || failure.reason !== 'FailedAttachVolume') return false;
  const volume = findName(success.note ?? '', 'NamedVolume');
  const mayBeSameVolume = volume === undefined || splitWords(failure.note ?? '').includes(volume);
  return mayBeSameVolume && lastMs(success) >= lastMs(failure);
}

/** The result of a controller's last attempt. After a template is reverted, an older event is the one that repeats. */
export function findLatest(warnings: readonly WarningEvent[]): WarningEvent | undefined {
  return warnings.toSorted((a, b) => a.lastMs - b.lastMs).at(-1);
}

export function isVolumeFailure({ reason }: Pick<Event, 'reason'>): boolean {
  return reason === 'FailedMount' || reason === 'FailedAttachVolume';
}

function readWarning(event: Stored<Event>): WarningEvent {
  const { reason = '', note = '' } = event;
  // A volume's name often contains a UID. It is kept, because the user needs it to find the disk.
  const message = replaceName(stableMessage(note), 'NamedVolume', findName(note, 'NamedVolume') ?? '');
  return { reason, note, message, firstMs: firstMs(event), lastMs: lastMs(event) };
}

function firstMs({ metadata }: Stored<Event>): number {
  return Date.parse(metadata.creationTimestamp ?? '') || 0;
}

function lastMs(event: Stored<Event>): number {
  const { series, deprecatedLastTimestamp, eventTime } = event;
  return Date.parse(series?.lastObservedTime ?? deprecatedLastTimestamp ?? eventTime ?? '') || firstMs(event);
}
