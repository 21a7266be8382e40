/** Extracts the error of `quorate snapshot fetch` in an initial member's pod, which may run another Quorate version. */
import { mayHaveSplitPassword } from '../../node/runtime/url-password.ts';
import { annotations } from '../api/names.ts';
import { fetchContainer } from '../api/restore.ts';
import { stableMessage } from '../api/stable-message.ts';
import type { Pod } from '../kube/kinds.ts';
import { findRuntimeError } from './runtime-error.ts';

const PREFIX = 'quorate: ';

/** Why the last attempt failed, also while the next one runs; null if none has failed, or one has succeeded. */
export function findFetchError({ metadata, status }: Pod): string | null {
  const { state, lastState } = status?.initContainerStatuses?.find(({ name }) => name === fetchContainer) ?? {};
  const exit = state?.terminated ?? lastState?.terminated;
  if (exit === undefined || exit.exitCode === 0) return null;
  if (exit.reason === 'OOMKilled') return 'it exceeds its memory limit (OOMKilled): raise spec.resources.limits.memory';
  const log = redactUrls(exit.message ?? '', metadata?.annotations?.[annotations.snapshot]);
  // Progress lines end in JSON. A line without the prefix may be the rest of a URL, where the kubelet has cut the log.
  const line = log.split('\n').findLast((one) => one.startsWith(PREFIX) && !one.endsWith('}'));
  if (line === undefined)
    return findRuntimeError(log) ?? `container ${fetchContainer} exits with code ${exit.exitCode}: check its log`;
  // Each attempt writes to another temporary file.
  return stableMessage(line.slice(PREFIX.length).replace(/\.unfinished-\w+/g, ''));
}

/**
 * Older images print a URL with its credentials and its query string, which holds the secret of a presigned URL.
 *
 * @param source the snapshot's location, which no pattern could delimit if it contains spaces
 */
function redactUrls(log: string, source = ''): string {
  const secretOrigin = mayHaveSplitPassword(source) ? URL.parse(source)?.origin : undefined;
  const redact = (text: string): string => redactUrl(text, secretOrigin);
  const withoutSource = /^https?:/i.test(source) ? log.replaceAll(source, redact) : log;
  return withoutSource.replace(/\bhttps?:\/\/\S*[^\s:,]/gi, redact);
}

function redactUrl(text: string, secretOrigin: string | undefined): string {
  const url = URL.parse(text);
  // A slash in a password moves the rest of it into the path.
  return url === null || url.origin === secretOrigin || url.pathname.includes('@')
    ? 'the URL'
    : url.origin + url.pathname;
}
