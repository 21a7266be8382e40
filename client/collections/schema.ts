/** The part of Standard Schema (https://standardschema.dev) that a collection uses. Zod and Valibot implement it. */
import type { Kind } from '../arguments.ts';

export type Schema<Input, Output> = {
  readonly '~standard': {
    readonly version: 1;
    readonly vendor?: string;
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
};

type SchemaResult<Output> =
  { readonly value: Output; readonly issues?: undefined } | { readonly issues: readonly SchemaIssue[] };

export type SchemaIssue = { readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined };

export const standardSchema: Kind = {
  isMet: (value) => typeof (value as Partial<Schema<unknown, unknown>> | null)?.['~standard']?.validate === 'function',
  wanted: 'a Standard Schema, such as one of Zod or Valibot',
};

type ZodSchema<Output> = {
  safeParseAsync(
    value: unknown,
  ): Promise<{ success: true; data: Output } | { success: false; error: { issues: readonly SchemaIssue[] } }>;
};

/**
 * Zod's standard `validate` first tries a synchronous run, and abandons its promises. If an asynchronous check threw,
 * that unhandled rejection would end the process and print the value (https://github.com/colinhacks/zod/issues/6610).
 */
export async function validate<Output>(schema: Schema<unknown, Output>, value: unknown): Promise<SchemaResult<Output>> {
  if (!isZod(schema)) return schema['~standard'].validate(value);
  const result = await schema.safeParseAsync(value);
  return result.success ? { value: result.data } : { issues: result.error.issues };
}

function isZod<Output>(schema: Schema<unknown, Output>): schema is Schema<unknown, Output> & ZodSchema<Output> {
  return schema['~standard'].vendor === 'zod' && 'safeParseAsync' in schema;
}
