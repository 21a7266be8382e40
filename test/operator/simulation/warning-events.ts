/** Records the warning events of Kubernetes' controllers, and the normal events that the operator reads. */
import type { Live, ObjectStore } from './object-store.ts';

/** How often a warning event is repeated, and a container in a crash loop restarted. */
const BACKOFF_MS = 300_000;

export function hasBackedOff(sinceIso: string, nowIso: string): boolean {
  return Date.parse(nowIso) - Date.parse(sinceIso) >= BACKOFF_MS;
}

export type PodEvent = {
  readonly reason: 'FailedCreate' | 'FailedAttachVolume' | 'FailedMount' | 'Pulling' | 'TriggeredScaleUp';
  readonly note: string;
};

/** As in Kubernetes, each message has its own event, which outlives the problem. An edit ends the backoff. */
export function recordEvent(store: ObjectStore, { metadata }: Live, { reason, note }: PodEvent, nowIso: string): void {
  const { namespace = '', uid, generation = 0 } = metadata;
  const name = `${uid}.${note}`;
  const event = store.get('Event', namespace, name);
  if (event === null) {
    store.create({
      apiVersion: 'events.k8s.io/v1',
      kind: 'Event',
      metadata: { namespace, name },
      type: reason.startsWith('Failed') ? 'Warning' : 'Normal',
      reason,
      regarding: { uid },
      note,
      generation,
      deprecatedLastTimestamp: nowIso,
    });
  } else if (event['generation'] !== generation || hasBackedOff(event['deprecatedLastTimestamp'] as string, nowIso))
    store.patch('Event', namespace, name, { generation, deprecatedLastTimestamp: nowIso });
}
