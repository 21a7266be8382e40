/** The folder in which tests keep what takes long to make and stays the same from run to run. */
import os from 'node:os';
import path from 'node:path';

export const cacheDirectory: string = path.join(
  process.env['XDG_CACHE_HOME'] ?? path.join(os.homedir(), '.cache'),
  'quorate-test',
);
