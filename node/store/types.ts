/** The types of keys, commands and results. Importing them loads no code. */

export type * from './commands/types.ts';
export type * from './keys/types.ts';
