import { stat } from 'node:fs/promises';
import type { KeySource } from '../../backup/archive/encryption.ts';
import { type KeyOptions, readKeys } from './options.ts';

/**
 * Rereads the key file for each use. An incomplete file is an error, and the caller retries: the previous key is no
 * fallback, because the user may be about to discard it. A pipe can be read only once.
 * @throws if the file is unusable at the start
 */
export async function openKeySource(options: KeyOptions): Promise<KeySource> {
  const { encryptionKeyFile: file } = options;
  const isRegularFile = file !== undefined && file !== '-' && (await stat(file).catch(() => null))?.isFile();
  const keys = await readKeys(options);
  return isRegularFile ? () => readKeys(options) : async () => keys;
}
