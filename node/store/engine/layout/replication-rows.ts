/**
 * Stores the cluster's role as primary or standby. If data format 5 can express the state, it is stored in that format,
 * so that earlier releases can read it.
 */

import { NO_FOLLOWER, PRIMARY, type Replication } from '../../commands/replication-state.ts';
import type { EngineOperation, EngineReader } from '../engine.ts';
import { metaKey } from './row-keys.ts';

/** Format 5: the ID of the source cluster. */
const SOURCE_ROW = metaKey('follow');
/** Format 6: the whole state as JSON. */
const STATE_ROW = metaKey('replication');

export async function readReplication(reader: EngineReader): Promise<Replication> {
  const [state, source] = await reader.getMany([STATE_ROW, SOURCE_ROW]);
  if (state) return JSON.parse(state.toString()) as Replication;
  if (!source) return PRIMARY;
  return { role: { state: 'Unverified', source: source.toString(), synced: null }, follower: NO_FOLLOWER };
}

export function putReplication(replication: Replication): EngineOperation[] {
  const { role, follower } = replication;
  const isFormat5 =
    (role.state === 'Primary' || role.state === 'Unverified') &&
    follower.epoch === 0 &&
    follower.problem === null &&
    follower.mayRecopy === undefined &&
    replication.lastFence === undefined;
  return [
    isFormat5 && role.state === 'Unverified'
      ? { kind: 'Put', key: SOURCE_ROW, value: Buffer.from(role.source) }
      : { kind: 'Delete', key: SOURCE_ROW },
    isFormat5
      ? { kind: 'Delete', key: STATE_ROW }
      : { kind: 'Put', key: STATE_ROW, value: Buffer.from(JSON.stringify(replication)) },
  ];
}
