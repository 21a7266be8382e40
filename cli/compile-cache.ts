/**
 * The compile cache directory. Only the user who installed the program can write to it, so no other user can inject
 * code.
 */
import { fileURLToPath } from 'node:url';

export const compileCacheDirectory: string = fileURLToPath(new URL('../node_modules/.cache/compiled', import.meta.url));
