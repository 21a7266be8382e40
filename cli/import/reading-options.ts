/** The options of `quorate import` that decide how the file becomes keys and values. */
import { createReadStream } from 'node:fs';
import { type Command, Option } from 'commander';
import { reasonOf } from '../../platform/text/file-error-reason.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { parseWhole } from '../terminal/values.ts';
import { FORMATS, type ReadOptions } from './formats.ts';
import type { Renaming } from './renaming.ts';
import type { FileSchema, SchemaFile } from './schema.ts';
import { decodeText } from './text.ts';

export type ReadingFlags = Pick<ReadOptions, 'format' | 'depth'> & {
  readonly schema?: string;
  readonly allowUnknownNames?: true;
};

const MODULE_NAME = /\.[cm]?[jt]s$/;

export function addReadingOptions(command: Command): Command {
  return command
    .addOption(
      new Option(
        '--format <FORMAT>',
        'read the file as settings in this format, instead of detecting the format',
      ).choices(FORMATS),
    )
    .option(
      '--depth <N>',
      'join only N levels of names into keys, and store each value as JSON; 0 stores the whole file in the key --to-prefix',
      parseWhole,
    )
    .option(
      '--schema <FILE>',
      'first check the file against a JSON Schema, or a TypeScript or JavaScript module whose default export is a Standard Schema',
    )
    .option('--allow-unknown-names', 'accept names that the schema of a module ignores');
}

/** @throws {UserError} if the flags contradict each other, or the schema cannot be read */
export async function readOptionsOf(flags: ReadingFlags & Renaming & { readonly prune?: true }): Promise<ReadOptions> {
  const { format, depth, schema } = flags;
  if (depth === 0) {
    const why = '--depth 0 stores the whole file in one key';
    if (flags.prune) throw new UserError(`${why}, so there is nothing to prune: replace --prune with --overwrite`, 2);
    if (flags.fromPrefix !== undefined) throw new UserError(`${why}: remove --from-prefix`, 2);
    if (!flags.toPrefix) throw new UserError(`${why}: name that key with --to-prefix`, 2);
  }
  const allowsUnknownNames = flags.allowUnknownNames === true;
  if (allowsUnknownNames && !MODULE_NAME.test(schema ?? ''))
    throw new UserError('--allow-unknown-names requires --schema with a TypeScript or JavaScript module', 2);
  return { format, depth, schema: schema === undefined ? undefined : await loadSchema(schema, allowsUnknownNames) };
}

/** Few imports have a schema, and the libraries are slow to load. */
async function loadSchema(name: string, allowsUnknownNames: boolean): Promise<FileSchema> {
  const file = await readSchemaFile(name);
  if (MODULE_NAME.test(name)) return (await import('./schema-module.ts')).loadSchemaModule(file, allowsUnknownNames);
  return (await import('./json-schema.ts')).compileJsonSchema(file);
}

async function readSchemaFile(name: string): Promise<SchemaFile> {
  try {
    return { name, text: (await Array.fromAsync(decodeText(createReadStream(name), name))).join('') };
  } catch (error) {
    if (error instanceof UserError) throw error;
    throw new UserError(`cannot read the schema '${name}': ${reasonOf(error)}`);
  }
}
