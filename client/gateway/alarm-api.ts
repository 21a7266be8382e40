/** The alarm calls of etcd's JSON gateway, for the CLI. */
import type { Caller } from '../calls/caller.ts';
import { REQUIRE_LEADER } from '../calls/login.ts';
import type { ClientOptions } from '../options.ts';
import { createGatewayCaller } from './gateway.ts';

/** `memberID` is the decimal ID that the etcd API shows. It is absent if the alarm names no member. */
export type Alarm = { readonly alarm: 'NOSPACE' | 'CORRUPT'; readonly memberID?: string };

const REQUEST = {
  method: 'POST',
  path: '/v3/maintenance/alarm',
  headers: REQUIRE_LEADER,
  isRepeatable: true,
  expects: 'header',
} as const;

export class AlarmApi {
  readonly #caller: Caller;

  constructor(options: ClientOptions) {
    this.#caller = createGatewayCaller(options);
  }

  async list(): Promise<readonly Alarm[]> {
    const request = { ...REQUEST, body: { action: 'GET' }, isReadOnly: true };
    return (await this.#caller.json<{ alarms?: Alarm[] }>(request, {})).alarms ?? [];
  }

  /** This has no effect on the alarm of a nearly full disk. */
  async disarm(alarm: Alarm): Promise<void> {
    await this.#caller.json({ ...REQUEST, body: { action: 'DEACTIVATE', ...alarm } }, {});
  }
}
