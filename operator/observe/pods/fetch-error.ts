/** Extracts the error of `quorate snapshot fetch` in an initial member's pod, which may run another Quorate version. */
import { redactUrls } from '../../../platform/runtime/url-secrets.ts';
import { annotations } from '../../api/names.ts';
import { fetchContainer, isUrlDigest, urlDigest } from '../../api/restore.ts';
import { stableMessage } from '../../api/stable-message.ts';
import type { Pod } from '../../kube/kinds.ts';
import { findRuntimeError } from './runtime-error.ts';

const PREFIX = 'quorate: ';

/**
 * Why the last attempt failed, also while the next one runs; null if none has failed, or one has succeeded.
 *
 * @param restoreUrl `spec.bootstrap.restore.url`
 */
export function findFetchError({ metadata, status }: Pod, restoreUrl = ''): string | null {
  const { state, lastState } = status?.initContainerStatuses?.find(({ name }) => name === fetchContainer) ?? {};
  const exit = state?.terminated ?? lastState?.terminated;
  if (exit === undefined || exit.exitCode === 0) return null;
  if (exit.reason === 'OOMKilled') return 'it exceeds its memory limit (OOMKilled): raise spec.resources.limits.memory';
  const source = metadata?.annotations?.[annotations.snapshot] ?? '';
  const unexplained = `container ${fetchContainer} exits with code ${exit.exitCode}: check its log`;
  // Older images print a URL with its secrets, and only the URL itself tells where those end.
  if (isUrlDigest(source) && source !== urlDigest(restoreUrl)) return unexplained;
  const log = redactUrls(exit.message ?? '', isUrlDigest(source) ? restoreUrl : source);
  // Progress lines end in JSON. A line without the prefix may be the rest of a URL, where the kubelet has cut the log.
  const line = log.split('\n').findLast((one) => one.startsWith(PREFIX) && !one.endsWith('}'));
  if (line === undefined) return findRuntimeError(log) ?? unexplained;
  // Each attempt writes to another temporary file.
  return stableMessage(line.slice(PREFIX.length).replace(/\.unfinished-\w+/g, ''));
}
