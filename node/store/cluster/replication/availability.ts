/**
 * What a cluster that is not current refuses. node/server/api/operations.ts names the dependency of each operation.
 *
 * A standby cannot rely on its readiness probe to keep clients away: `quorate follow` writes the copy through the same
 * Services, and rollouts wait for ready members.
 */
import { failsIfFollowing } from '../../commands/commands.ts';
import { failed } from '../../commands/errors.ts';
import { REFUSAL_PHRASES } from '../../commands/refusal-phrases.ts';
import { acceptsWrites, isIncomplete, sourceOf, whyReadOnly } from '../../commands/replication-state.ts';
import type { Command, Failed } from '../../commands/types.ts';
import { type ReplicatedState, successorOf } from './replaced.ts';

type Standing =
  /** A standby whose copy is incomplete, so that a missing key would look deleted. */
  | 'Copying'
  /** A standby, or the fenced source of an unfinished switchover. */
  | 'ReadOnly'
  | 'Replaced';

/** What an operation's result depends on, and the clusters that therefore refuse it. */
const REFUSED_WHILE = {
  Nothing: [],
  AllKeys: ['Copying'],
  CurrentState: ['Replaced'],
  AllCurrentKeys: ['Copying', 'Replaced'],
  /** A read whose client accepts only the primary's response. */
  PrimaryState: ['Copying', 'ReadOnly', 'Replaced'],
  Primary: ['Copying', 'ReadOnly', 'Replaced'],
} as const satisfies Record<string, readonly Standing[]>;

export type Dependency = keyof typeof REFUSED_WHILE;

export function dependencyOfCommand(command: Command): Dependency {
  return failsIfFollowing(command) ? 'Primary' : 'Nothing';
}

/** Null if the cluster serves an operation with this dependency. */
export function refuseUnavailable(state: ReplicatedState, dependency: Dependency): Failed | null {
  const { replication } = state;
  if (acceptsWrites(replication)) return null;
  const successor = successorOf(state);
  const standing = successor !== null ? 'Replaced' : isIncomplete(replication) ? 'Copying' : 'ReadOnly';
  const refusing: readonly Standing[] = REFUSED_WHILE[dependency];
  if (!refusing.includes(standing)) return null;
  if (successor !== null) {
    return failed(
      'replaced',
      `${REFUSAL_PHRASES.Replaced} ${successor}, so its data is outdated: use the endpoints of that cluster. ` +
        'Serializable reads still work, such as quorate export --serializable',
    );
  }
  if (dependency === 'Primary') return failed('follower', whyReadOnly(replication));
  if (standing === 'Copying') {
    return failed(
      'follower',
      `${REFUSAL_PHRASES.IncompleteCopy} of its source: wait until quorate status reports that it is in sync, or use the source`,
    );
  }
  const takeover = replication.role.state === 'Fenced' ? `, which ${REFUSAL_PHRASES.Fenced}` : '';
  return failed(
    'follower',
    `this cluster follows cluster ${sourceOf(replication)}${takeover}, so its data may be outdated: read from the primary`,
  );
}
