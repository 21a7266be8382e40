/** The part of Standard Schema (https://standardschema.dev) that a collection uses. Zod and Valibot implement it. */
import type { Kind } from '../arguments.ts';

export type Schema<Input, Output> = {
  readonly '~standard': {
    readonly version: 1;
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
};

type SchemaResult<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | { readonly issues: readonly SchemaIssue[] };

export type SchemaIssue = { readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined };

export const standardSchema: Kind = {
  isMet: (value) => typeof (value as Partial<Schema<unknown, unknown>> | null)?.['~standard']?.validate === 'function',
  wanted: 'a Standard Schema, such as one of Zod or Valibot',
};
