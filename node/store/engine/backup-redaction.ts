/**
 * Replaces the signing key with its stand-in (cluster/auth/token-key.ts) in the rows and log entries that leave a
 * cluster. Otherwise the reader of a backup could sign tokens for the live cluster. Nothing else in the state depends
 * on the key, so the redacted log replays to the same keys and users.
 */

import { standInFor } from '../cluster/auth/token-key.ts';
import { decodeProposal, decodeUnlessKeyOperation, encodeProposal } from '../codec/codec.ts';
import type { AuthState } from '../commands/auth-state.ts';
import type { Command } from '../commands/types.ts';
import type { Row } from './engine.ts';
import { mapAuthRow } from './layout/auth-row.ts';

export async function* redactRows(pages: AsyncIterable<readonly Row[]>): AsyncGenerator<readonly Row[]> {
  for await (const page of pages) yield page.map((row) => mapAuthRow(row, withStandIn));
}

/**
 * Redacts the data of a log entry. Redacting it again changes nothing.
 * @throws UnknownEntry, DamagedRecord
 */
export function redactEntry(data: Uint8Array): Uint8Array {
  const decoded = data.length === 0 ? null : decodeUnlessKeyOperation(data);
  const command = decoded && redactCommand(decoded);
  return command === null ? data : encodeProposal({ ...decodeProposal(data), command });
}

/** Returns null for a command without a signing key. */
function redactCommand(command: Command): Command | null {
  if (command.kind === 'ChangeAuth' && command.change.kind === 'Enable')
    return { ...command, change: withStandIn(command.change) };
  if (command.kind === 'Replicate' && command.change.kind === 'SetUsers')
    return { ...command, change: { ...command.change, auth: withStandIn(command.change.auth) } };
  if (command.kind === 'Follow' && command.auth !== null) return { ...command, auth: withStandIn(command.auth) };
  return null;
}

function withStandIn<T extends Pick<AuthState, 'tokenKey'>>(holder: T): T {
  return { ...holder, tokenKey: standInFor(holder.tokenKey) };
}
