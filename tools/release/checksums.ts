/** Writes SHA256SUMS, as `sha256sum --check` reads it, and its signature. */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { runCommand } from '../run-command.ts';

export const CHECKSUMS = 'SHA256SUMS';

/** Writes the checksum of every file in the folder. */
export function writeChecksums(directory: string): void {
  const lines = readdirSync(directory)
    .sort()
    .map(
      (name) =>
        `${createHash('sha256')
          .update(readFileSync(path.join(directory, name)))
          .digest('hex')}  ${name}\n`,
    );
  writeFileSync(path.join(directory, CHECKSUMS), lines.join(''));
}

/**
 * Signs with ssh-keygen, which reads the key itself, asks for its password, or leaves it to an agent or a token. Whoever
 * releases has such a key for git, and whoever verifies has ssh-keygen, on every system: docs/internals/releasing.md has the command.
 *
 * @param key file of a private key, or of a public one whose private one an agent holds
 */
export function signChecksums(directory: string, key: string): void {
  // With the namespace `file` a signature cannot be passed off as one of a commit.
  runCommand('ssh-keygen', ['-Y', 'sign', '-f', key, '-n', 'file', path.join(directory, CHECKSUMS)]);
}
