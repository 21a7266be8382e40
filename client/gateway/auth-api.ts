/** The user and role calls of etcd's JSON gateway (`/v3/auth/`), for the CLI and the operator. */
import type { Caller } from '../calls/caller.ts';
import type { Request } from '../calls/http-request.ts';
import { REQUIRE_LEADER } from '../calls/login.ts';
import type { ClientOptions } from '../options.ts';
import { createGatewayCaller } from './gateway.ts';

export class AuthApi {
  readonly #caller: Caller;
  readonly #changeTimeoutMs: number | undefined;

  constructor(options: ClientOptions) {
    this.#caller = createGatewayCaller(options);
    this.#changeTimeoutMs = options.attemptTimeoutMs ?? options.timeoutMs;
  }

  /** @param call the path after `/v3/auth/` */
  read<Reply>(call: string, body: object): Promise<Reply> {
    return this.#post(call, { body, isRepeatable: true, isReadOnly: true });
  }

  /**
   * Changes a user or role. The call is not retried after an unknown outcome, because the retry would fail if the first
   * attempt had succeeded. Its single attempt gets the whole call timeout, because password hashing can be slow on a
   * busy member.
   */
  async change(call: string, body: object): Promise<void> {
    await this.#post(call, { body, isRepeatable: false, attemptTimeoutMs: this.#changeTimeoutMs });
  }

  /** Enables or disables authentication. This is idempotent, so it is retried. */
  async setEnabled(isEnabled: boolean): Promise<void> {
    await this.#post(isEnabled ? 'enable' : 'disable', { body: {}, isRepeatable: true });
  }

  /** The members' peer URLs, whose schemes show whether the peer port has TLS. */
  async peerUrls(): Promise<string[]> {
    const { members = [] } = await this.#caller.json<{ members?: { peerURLs?: string[] }[] }>(
      {
        method: 'POST',
        path: '/v3/cluster/member/list',
        body: {},
        isRepeatable: true,
        isReadOnly: true,
        expects: 'header',
      },
      {},
    );
    return members.flatMap(({ peerURLs = [] }) => peerURLs);
  }

  #post<Reply>(call: string, request: Omit<Request, 'method' | 'path'>): Promise<Reply> {
    const path = `/v3/auth/${call}`;
    return this.#caller.json({ method: 'POST', path, headers: REQUIRE_LEADER, expects: 'header', ...request }, {});
  }
}
