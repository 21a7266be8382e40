/** Writes SHA256SUMS, in the format of `sha256sum --check`, and its signature. */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { runCommand } from '../run-command.ts';

export const CHECKSUMS = 'SHA256SUMS';

/** Writes the checksum of every file in the directory. */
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
 * Signs the checksums with ssh-keygen, because maintainers already have an SSH key for git and every system has
 * ssh-keygen for verification. docs/internals/releasing.md has the verification command. ssh-keygen itself handles
 * passphrases, agents and hardware tokens.
 * @param key a private key file, or a public key file whose private key is in an agent
 */
export function signChecksums(directory: string, key: string): void {
  // The `file` namespace prevents the signature from being reused as a commit signature.
  runCommand('ssh-keygen', ['-Y', 'sign', '-f', key, '-n', 'file', path.join(directory, CHECKSUMS)]);
}
