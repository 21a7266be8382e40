/** Reads what test files and their directories declare. docs/internals/testing.md describes the fields. */
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { z } from 'zod';
import { type PrerequisiteName, prerequisites } from './prerequisites.ts';

export const SUITES = ['core', 'integration', 'compat', 'packaging', 'docker', 'machines', 'e2e'] as const;
export type SuiteName = (typeof SUITES)[number];

const DIRECTORY_FILE = 'tests.json';
const FILE_COMMENT = /^\/\/\s*@test\b(.*)/m;

const schema = z
  .strictObject({
    suite: z.enum(SUITES),
    needs: z.array(z.enum(Object.keys(prerequisites) as PrerequisiteName[])),
    runsAlone: z.boolean(),
    releaseOnly: z.boolean(),
    sharesProcess: z.boolean(),
  })
  .partial();

export type Declaration = z.infer<typeof schema>;

/** For each field, the declaration that is nearest to the file applies. */
export function readDeclaration(file: string): Declaration {
  const comment = FILE_COMMENT.exec(readFileSync(file, 'utf8'))?.[1];
  return { ...readInherited(path.dirname(file)), ...(comment === undefined ? {} : parse(comment, file)) };
}

function readInherited(directory: string): Declaration {
  const parent = path.dirname(directory);
  if (parent === directory) return {};
  const file = path.join(directory, DIRECTORY_FILE);
  return { ...readInherited(parent), ...(existsSync(file) ? parse(readFileSync(file, 'utf8'), file) : {}) };
}

function parse(json: string, file: string): Declaration {
  try {
    return schema.parse(JSON.parse(json.trim()));
  } catch (error) {
    const cause = error instanceof z.ZodError ? z.prettifyError(error) : (error as Error).message;
    throw new Error(`invalid test declaration in ${file} (see docs/internals/testing.md): ${cause}`);
  }
}
