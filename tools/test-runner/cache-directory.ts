/** The directory in which tests cache artifacts that are slow to build and do not change between runs. */
import os from 'node:os';
import path from 'node:path';

export const cacheDirectory: string = path.join(
  process.env['XDG_CACHE_HOME'] ?? path.join(os.homedir(), '.cache'),
  'quorate-test',
);
