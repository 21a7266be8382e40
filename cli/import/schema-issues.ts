/**
 * Describes the issues of a Standard Schema. Their messages can quote a value, so a description uses only what comes
 * from the schema: a message that is literally in its source, or the requirement that Zod or Valibot names. Pure.
 */
import type { SchemaIssue } from '../../client/collections/schema.ts';
import { type Mismatch, UNKNOWN_NAME } from './schema.ts';

type Origin = { readonly vendor: string | undefined; readonly source: string };

type ZodIssue = Partial<Record<'code' | 'expected' | 'origin' | 'format', string>> &
  Partial<Record<'minimum' | 'maximum' | 'divisor', number | bigint>> & {
    readonly inclusive?: boolean;
    readonly values?: readonly unknown[];
    readonly keys?: readonly string[];
  };
type ValibotIssue = { readonly kind?: string; readonly type?: string; readonly expected?: string | null };

const MISMATCH = 'does not match the schema';
const REFINEMENT = 'fails a check of the schema';

export function describeIssue(issue: SchemaIssue, input: unknown, { vendor, source }: Origin): Mismatch[] {
  const path = Array.from(issue.path ?? [], (segment) => String(typeof segment === 'object' ? segment?.key : segment));
  const { message } = issue as { readonly message?: string };
  const isLiteral = ["'", '"', '`'].some((quote) => source.includes(`${quote}${message}${quote}`));
  if (message && isLiteral) return [{ path, why: `is invalid: ${message}` }];
  const isAbsent = path.reduce((parent, name) => Object(parent)[name], input) === undefined;
  if (vendor === 'valibot') return [{ path, why: describeValibot(issue as ValibotIssue, isAbsent) }];
  if (vendor !== 'zod') return [{ path, why: MISMATCH }];
  const { keys } = issue as ZodIssue;
  const unknown = keys?.map((name) => ({ path: [...path, name], why: UNKNOWN_NAME }));
  return unknown ?? [{ path, why: describeZod(issue as ZodIssue, isAbsent) }];
}

function describeZod(issue: ZodIssue, isAbsent: boolean): string {
  const { code, origin = '', inclusive, values } = issue;
  const bound = `must ${/^(?:string|array|set)$/.test(origin) ? 'have a length' : 'be'}`;
  if (code === 'custom') return REFINEMENT;
  if (code === 'too_big') return `${bound} ${inclusive === false ? '<' : '<='} ${issue.maximum}`;
  if (code === 'too_small') return `${bound} ${inclusive === false ? '>' : '>='} ${issue.minimum}`;
  if (code === 'not_multiple_of') return `must be a multiple of ${issue.divisor}`;
  if (code === 'invalid_format') return `must match format "${issue.format}"`;
  if (isAbsent) return 'is missing';
  if (code === 'invalid_type') return `must be ${issue.expected}`;
  return values === undefined ? MISMATCH : `must be ${values.map(formatLiteral).join(' or ')}`;
}

function describeValibot({ kind, type, expected }: ValibotIssue, isAbsent: boolean): string {
  if (/^(?:custom|(?:raw_|partial_)?check)$/.test(type ?? '')) return REFINEMENT;
  if (kind !== 'schema') return `fails the check ${type}${expected ? ` (${expected})` : ''}`;
  if (isAbsent) return 'is missing';
  return expected === 'never' ? UNKNOWN_NAME : `must be ${expected}`;
}

function formatLiteral(value: unknown): string {
  return typeof value === 'string' ? JSON.stringify(value) : String(value);
}
