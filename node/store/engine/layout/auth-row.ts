/** Stores the users and roles, as one JSON value. */
import { type AuthState, NO_AUTH } from '../../commands/auth-state.ts';
import type { EngineOperation, EngineReader, Row } from '../engine.ts';
import { metaKey } from './row-keys.ts';

const ROW = metaKey('auth');

export async function readAuth(reader: EngineReader): Promise<AuthState> {
  const row = await reader.get(ROW);
  return row === null ? NO_AUTH : decode(row);
}

export function putAuth(state: AuthState): EngineOperation {
  return { kind: 'Put', key: ROW, value: encode(state) };
}

/** Applies `change` to the row of the users and roles, and returns any other row unchanged. */
export function mapAuthRow(row: Row, change: (state: AuthState) => AuthState): Row {
  const isAuthRow = row.key.length === ROW.length && ROW.equals(row.key);
  return isAuthRow ? { key: ROW, value: encode(change(decode(row.value))) } : row;
}

function decode(value: Buffer): AuthState {
  return JSON.parse(value.toString()) as AuthState;
}

function encode(state: AuthState): Buffer {
  return Buffer.from(JSON.stringify(state));
}
