/** Loads the module of `--schema`, and validates with its Standard Schema as the client does. */
import { Console } from 'node:console';
import path from 'node:path';
import { createJiti } from 'jiti';
import { type Schema, standardSchema, validate } from '../../client/collections/schema.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { printable } from '../terminal/printable.ts';
import { NameTracker } from './name-tracker.ts';
import { type FileSchema, type SchemaFile, UNKNOWN_NAME } from './schema.ts';
import { describeIssue } from './schema-issues.ts';

/** @throws {UserError} if the module cannot be loaded, or exports no schema */
export async function loadSchemaModule(file: SchemaFile, allowsUnknownNames: boolean): Promise<FileSchema> {
  // The module or its imports may log, as dotenv does, and scripts parse standard output.
  globalThis.console = new Console(process.stderr);
  const schema = await importSchema(file.name);
  const origin = { vendor: schema['~standard'].vendor, source: file.text };
  const check: FileSchema = async (value) => {
    const names = new NameTracker(value);
    const result = await validate(schema, names.input);
    if (result.issues?.length === 0) return [{ path: [], why: 'does not match the schema' }];
    if (result.issues) return result.issues.flatMap((issue) => describeIssue(issue, value, origin));
    if (allowsUnknownNames) return [];
    const why = `${UNKNOWN_NAME}, or pass --allow-unknown-names`;
    return names.findIgnored(result.value).map((ignored) => ({ path: ignored, why }));
  };
  return (value) =>
    withAbandonedRejections(check(value)).catch(() => {
      throw new UserError(
        `${file.name} threw an exception, whose message may contain a value: check its refinements and transforms`,
      );
    });
}

/** If several checks throw, Zod awaits only one. Node.js would print the exceptions of the others. */
async function withAbandonedRejections<T>(validation: Promise<T>): Promise<T> {
  const { promise, reject } = Promise.withResolvers<never>();
  process.on('unhandledRejection', reject);
  const result = await Promise.race([validation, promise]);
  // After a failure, the listener stays for the checks that are still running.
  process.off('unhandledRejection', reject);
  return result;
}

/** Node.js alone cannot load what most projects compile: `import` in a CommonJS package, or paths without `.ts`. */
async function importSchema(name: string): Promise<Schema<unknown, unknown>> {
  const absolute = path.resolve(name);
  let exported: { readonly default?: unknown } | null;
  try {
    // The cache can be in a shared temporary directory, where another user could replace the code.
    exported = await createJiti(absolute, { fsCache: false, tsconfigPaths: true }).import(absolute);
  } catch (error) {
    const reason = (error instanceof Error ? error.message : String(error)).replace(/\s*\n\s*/g, ' ');
    throw new UserError(`cannot load the schema '${name}': ${printable(reason)}`);
  }
  const schema = [exported?.default, exported].find(standardSchema.isMet);
  if (schema === undefined)
    throw new UserError(`the default export of ${name} must be ${standardSchema.wanted}: add "export default SCHEMA"`);
  return schema as Schema<unknown, unknown>;
}
