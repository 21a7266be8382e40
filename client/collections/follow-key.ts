/** Follows the key of a `liveValue`. Unlike `Client.follow`, it can also outlast an outage before the first read. */
import { classifyConnectionError } from '../calls/connection-errors.ts';
import { isError } from '../calls/is-error.ts';
import { isOutage } from '../calls/retry.ts';
import type { Client } from '../client.ts';
import type { KeyValue } from '../keys/key-value.ts';
import { waitMs } from '../wait.ts';
import { OBSERVER, type ObservedFollowOptions } from '../watches/follow.ts';
import type { StatusTracker } from './live-status.ts';

export type KeyState = { readonly item: KeyValue | null; readonly revision: number };

type Following = {
  readonly key: string;
  readonly signal: AbortSignal | undefined;
  readonly outlastsFirstOutage: boolean;
};

/** With a short timeout, a read can fail without any backoff. */
const PAUSE_MS = 500;

/** Yields `Unavailable` for each failure of the first read that it outlasts. */
export async function* followKey(
  client: Client,
  { key, signal, outlastsFirstOutage }: Following,
  tracker: StatusTracker,
): AsyncGenerator<KeyState | 'Unavailable', void, void> {
  const usesTls = client.endpoints.some((endpoint) => endpoint.startsWith('https:'));
  let revision = 0;
  // A read fails with the error of its last endpoint, which may be down while the others reject the certificate.
  let hasCertificateFailed = false;
  let wasClosed = false;
  const onFailure = (error: unknown): void => {
    if (!usesTls) return;
    const kind = classifyConnectionError(error);
    hasCertificateFailed ||= kind === 'Certificate' || hasUnreadableCertificate(error);
    wasClosed ||= kind === 'Closed';
  };
  const options: ObservedFollowOptions = {
    signal,
    [OBSERVER]: {
      onState: (atRevision) => {
        revision = atRevision;
      },
      onStreaming: (isStreaming) => tracker.recordStreaming(isStreaming),
      onFailure,
    },
  };
  for (;;) {
    const wasClosedBefore: boolean = wasClosed;
    wasClosed = false;
    try {
      for await (const item of client.follow({ ...options, key })) yield { item, revision };
      return;
    } catch (error) {
      onFailure(error);
      // A member that rejects a client certificate completes the handshake, and closes the connection without a
      // response. So does a member that crashes, but not in the next read too.
      hasCertificateFailed ||= wasClosed && wasClosedBefore;
      // A proxy's 404 counts as an outage, because a proxy without a route to a member responds so.
      if (!outlastsFirstOutage || revision > 0 || hasCertificateFailed || !isOutage(error, true)) throw error;
    }
    if (wasClosed) continue;
    tracker.recordFailedFirstRead();
    yield 'Unavailable';
    await waitMs(PAUSE_MS, signal);
  }
}

/** The file of a certificate or key is missing, or OpenSSL cannot parse it. */
function hasUnreadableCertificate(error: unknown): boolean {
  if (!isError(error)) return false;
  const { syscall, code } = error as { readonly syscall?: unknown; readonly code?: unknown };
  return syscall === 'open' || String(code).startsWith('ERR_OSSL_') || hasUnreadableCertificate(error.cause);
}
