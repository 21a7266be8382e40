/** The paths in the directory of `quorate cert`. */
import { join } from 'node:path';
import type { Holder } from './holders.ts';

export const CA_DIRECTORY = 'ca';
export const EXTERNAL_DIRECTORY: string = join(CA_DIRECTORY, 'external');
export const HOLDER_DIRECTORIES = ['members', 'users'] as const;
export const LEDGER_FILE = 'issued.json';
export const CONNECTION_FILE = 'connection.json';

export function directoryOf(root: string, { kind, name }: Holder): string {
  return join(root, kind === 'member' ? 'members' : 'users', name);
}

export function connectionFileOf(root: string, holder: Holder): string {
  return join(directoryOf(root, holder), CONNECTION_FILE);
}
