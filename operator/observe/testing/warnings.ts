/** Builds warnings from the messages of Kubernetes, with the real classification. */
import { classifyRefusal, explainPending } from '../pods/pod-causes.ts';
import type { WarningEvent } from '../pods/warning-events.ts';
import type { PodWarning } from '../types.ts';

export function createEvent(reason: string, note: string, firstMs = 0, lastMs = firstMs): WarningEvent {
  return { reason, note, message: note, firstMs, lastMs };
}

/** The warning of a pod whose disk is `pvc-1`. */
export function warnPending(reason: string, note: string, sinceMs = 0, lastMs = sinceMs): PodWarning {
  return explainPending([createEvent(reason, note, sinceMs, lastMs)], 'pvc-1')!;
}

export function warnRefused(note: string): PodWarning {
  return classifyRefusal(createEvent('FailedCreate', note));
}
