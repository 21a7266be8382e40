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
 * Signs with ssh-keygen, which reads the key, prompts for its passphrase, or delegates to an agent or a hardware token.
 * Maintainers already have such a key for git, and ssh-keygen is available for verification on every system;
 * docs/internals/releasing.md has the command.
 * @param key a private key file, or a public key file whose private key is in an agent
 */
export function signChecksums(directory: string, key: string): void {
  // The `file` namespace prevents the signature from being reused as a commit signature.
  runCommand('ssh-keygen', ['-Y', 'sign', '-f', key, '-n', 'file', path.join(directory, CHECKSUMS)]);
}
