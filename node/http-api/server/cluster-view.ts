/**
 * Builds the cluster view, a report of all members' statuses, for the web console at /ui. This member polls the others.
 * The browser therefore needs to reach only one member (for example through kubectl port-forward), and no member has to
 * allow cross-origin reads. All viewers share one polling loop, which runs only while there are viewers.
 */

import { setTimeout } from 'node:timers/promises';
import type { ApiClusterView, ApiMemberView, ApiStatus } from '../../../client/api/status.ts';
import { StatusDenied } from './status-over-http.ts';

/**
 * Timeout of a status request. It exceeds the polling interval, so that a slow member is not reported as unreachable.
 */
const statusTimeoutMs = 1500;

export class ClusterView {
  readonly #ownStatus: () => Promise<ApiStatus>;
  readonly #statusOf: (clientUrl: string, timeoutMs: number) => Promise<ApiStatus>;
  readonly #intervalMs: number;
  readonly #viewers = new Set<(view: ApiClusterView) => void>();
  /** The last response or error from each other member, keyed by client URL. */
  readonly #responses = new Map<string, { status: ApiStatus } | { error: string; is_denied?: true }>();
  readonly #inFlight = new Map<string, Promise<void>>();
  /** Client URLs of the other members, from this member's last status. */
  #others: readonly string[] = [];
  #timer: NodeJS.Timeout | null = null;
  #isRefreshing = false;

  constructor(
    ownStatus: () => Promise<ApiStatus>,
    statusOf: (clientUrl: string, timeoutMs: number) => Promise<ApiStatus>,
    intervalMs: number,
  ) {
    this.#ownStatus = ownStatus;
    this.#statusOf = statusOf;
    this.#intervalMs = intervalMs;
  }

  /** Calls `viewer` with a first view and then at every interval. Returns a function that unsubscribes. */
  watch(viewer: (view: ApiClusterView) => void): () => void {
    this.#viewers.add(viewer);
    this.#timer ??= setInterval(() => void this.refresh(), this.#intervalMs);
    void this.refresh();
    return () => {
      this.#viewers.delete(viewer);
      if (this.#viewers.size > 0 || this.#timer === null) return;
      clearInterval(this.#timer);
      this.#timer = null;
      this.#responses.clear();
    };
  }

  /** Refreshes the view now instead of at the next interval. */
  async refresh(): Promise<void> {
    if (this.#isRefreshing || this.#viewers.size === 0) return;
    this.#isRefreshing = true;
    try {
      // Read all statuses at the same time. If this member's status were read last, it would always look ahead of the
      // others.
      const responses = Promise.all(this.#others.map((clientUrl) => this.#fetchStatus(clientUrl)));
      const own = await this.#ownStatus();
      await Promise.race([responses, setTimeout(this.#intervalMs / 2, undefined, { ref: false })]);
      const view: ApiClusterView = { time_ms: Date.now(), members: this.#membersOf(own) };
      for (const viewer of [...this.#viewers]) viewer(view);
    } catch {
      // A member that cannot report its own status is shutting down. Its viewers will see the stream end.
    } finally {
      this.#isRefreshing = false;
    }
  }

  #membersOf(own: ApiStatus): ApiMemberView[] {
    const self: ApiMemberView = { name: own.name, client_url: own.client_url, is_self: true, status: own };
    if (own.member_id !== undefined) self.id = own.member_id;
    const others = (own.members ?? []).filter((member) => member.incarnation !== own.incarnation);
    this.#others = others.flatMap(({ client_url }) => client_url ?? []);
    const views = others.map(({ id, name, client_url }): ApiMemberView => {
      const view: ApiMemberView = { id, name, is_self: false };
      if (client_url === undefined) return { ...view, error: 'not connected yet' };
      return { ...view, client_url, ...this.#responses.get(client_url) };
    });
    return [self, ...views].sort((a, b) => (a.id ?? 0) - (b.id ?? 0));
  }

  /** Requests a member's status, with at most one request in flight per member. */
  #fetchStatus(clientUrl: string): Promise<void> {
    const pending = this.#inFlight.get(clientUrl);
    if (pending !== undefined) return pending;
    const request = this.#statusOf(clientUrl, statusTimeoutMs)
      .then(
        (status) => void this.#responses.set(clientUrl, { status }),
        (error: unknown) =>
          void this.#responses.set(clientUrl, {
            error: error instanceof Error ? error.message : String(error),
            ...(error instanceof StatusDenied && { is_denied: true }),
          }),
      )
      .finally(() => this.#inFlight.delete(clientUrl));
    this.#inFlight.set(clientUrl, request);
    return request;
  }
}
