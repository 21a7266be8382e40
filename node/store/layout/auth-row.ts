/** Stores the users and roles, as one JSON value. */
import { type AuthState, NO_AUTH } from '../auth/state.ts';
import type { EngineOperation, EngineReader } from '../engine.ts';
import { metaKey } from './row-keys.ts';

const ROW = metaKey('auth');

export async function readAuth(reader: EngineReader): Promise<AuthState> {
  const row = await reader.get(ROW);
  return row === null ? NO_AUTH : (JSON.parse(row.toString()) as AuthState);
}

export function putAuth(state: AuthState): EngineOperation {
  return { kind: 'Put', key: ROW, value: Buffer.from(JSON.stringify(state)) };
}
