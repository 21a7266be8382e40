/**
 * Bootstraps or joins a cluster according to the member's own settings. It makes the same API calls as the CLI and the
 * operator, through the member's own client port.
 */

import { createClient } from '../../client/client.ts';
import { formCluster } from '../../client/cluster/bootstrap.ts';
import { type JoinProgress, joinCluster } from '../../client/cluster/join.ts';
import { QuorateError } from '../../client/errors.ts';
import { ConfigError } from '../../platform/process/configuration.ts';
import type { Log } from '../../platform/runtime/log.ts';
import type { BootstrapMode } from '../config/config.ts';

export type AutoBootstrapOptions = {
  readonly bootstrapMode: BootstrapMode;
  /** Client URL of this member. */
  readonly self: string;
  readonly token: string | undefined;
  readonly fetch: typeof globalThis.fetch;
  readonly log: Log;
  readonly signal: AbortSignal;
  /** Called at most once per second while the member catches up. */
  readonly onProgress: (progress: JoinProgress) => void;
};

/**
 * Resolves when the member is part of its cluster. Waits for members that are unavailable.
 *
 * @throws {ConfigError} if the settings are inconsistent
 * @throws {QuorateError} if the member cannot bootstrap or join. The message says what to do. The member stays parked:
 * it keeps running, but does not participate in a cluster.
 */
export async function bootstrapOrJoin(options: AutoBootstrapOptions): Promise<void> {
  const { bootstrapMode, self, signal, log } = options;
  const clientOf = (endpoints: readonly string[]) =>
    createClient({
      endpoints,
      ...(options.token === undefined ? {} : { token: options.token }),
      fetch: options.fetch,
    });
  const onWait = (message: string): void => log('info', 'forming_waits', { message });
  switch (bootstrapMode.kind) {
    case 'Wait':
    case 'Peers':
      return;
    case 'InitialCluster': {
      const initialMembers = bootstrapMode.members.map(({ name, url }) => ({ name, endpoint: url }));
      await formCluster(clientOf(initialMembers.map(({ endpoint }) => endpoint)), initialMembers, { signal, onWait });
      return;
    }
    case 'Expect': {
      const endpoints = bootstrapMode.urls;
      if (endpoints.length !== bootstrapMode.count) {
        throw new ConfigError([
          `--bootstrap-expect is ${bootstrapMode.count}, but --join has ${endpoints.length} URLs: list the client ` +
            `URLs of all ${bootstrapMode.count} members, including this one`,
        ]);
      }
      await formCluster(
        clientOf(endpoints),
        endpoints.map((endpoint) => ({ endpoint })),
        { signal, onWait },
      );
      return;
    }
    case 'Join': {
      const replace = bootstrapMode.replace === null ? {} : { replace: bootstrapMode.replace };
      await joinCluster(clientOf(bootstrapMode.urls), clientOf([self]), {
        signal,
        onProgress: options.onProgress,
        onWait,
        onWarning: (message) => log('warn', 'join_replaces_no_member', { message }),
        ...replace,
      }).catch((error: unknown) => {
        if (!(error instanceof QuorateError) || error.code !== 'unauthenticated') throw error;
        const remedy = `add this member with: quorate member add ${self}, and --user or --token-file`;
        throw new QuorateError(error.code, `${error.message}; ${remedy}`, { cause: error });
      });
    }
  }
}
