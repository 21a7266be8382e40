/** The folder for compiled code: only the user who installed the program writes there, so nobody else's code runs. */
import { fileURLToPath } from 'node:url';

export const compileCacheDirectory: string = fileURLToPath(new URL('../node_modules/.cache/compiled', import.meta.url));
