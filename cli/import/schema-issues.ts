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
    readonly options?: readonly unknown[];
    readonly keys?: readonly string[];
  };
type ValibotIssue = Partial<Record<'kind' | 'type', string>> & {
  readonly expected?: string | null;
  readonly issues?: readonly SchemaIssue[];
};

const MISMATCH = 'does not match the schema';
const REFINEMENT = 'fails a check of the schema';

export function describeIssue(issue: SchemaIssue, input: unknown, origin: Origin): Mismatch[] {
  const path = Array.from(issue.path ?? [], (segment) => String(typeof segment === 'object' ? segment?.key : segment));
  const { code, keys = [] } = issue as ZodIssue;
  const paths = code === 'unrecognized_keys' ? keys.map((name) => [...path, name]) : [path];
  return paths.map((whole) => {
    const { length, isAbsent } = locate(whole, input);
    const isCut = length < whole.length;
    const why = explain(issue, isAbsent && !isCut, origin);
    return { path: whole.slice(0, length), why: isCut ? `has a part that ${why}` : why };
  });
}

/** A transform can turn values into names. So a path ends where the file does, or at a name that an object lacks. */
function locate(path: readonly string[], input: unknown): { length: number; isAbsent: boolean } {
  let parent = input;
  for (const [at, name] of path.entries()) {
    if (typeof parent !== 'object' || parent === null) return { length: at, isAbsent: true };
    if (!Object.hasOwn(parent, name)) return { length: Array.isArray(parent) ? at : at + 1, isAbsent: true };
    parent = Reflect.get(parent, name);
  }
  return { length: path.length, isAbsent: false };
}

function explain(issue: SchemaIssue, isAbsent: boolean, { vendor, source }: Origin): string {
  const { message } = issue as { readonly message?: string };
  const isLiteral = ["'", '"', '`'].some((quote) => source.includes(`${quote}${message}${quote}`));
  if (message && isLiteral) return `is invalid: ${message}`;
  if (vendor === 'zod') return describeZod(issue as ZodIssue, isAbsent);
  return vendor === 'valibot' ? describeValibot(issue as ValibotIssue, isAbsent) : MISMATCH;
}

function describeZod(issue: ZodIssue, isAbsent: boolean): string {
  const { code, origin = '', inclusive, values = issue.options } = issue;
  const bound = `must ${/^(?:string|array|set)$/.test(origin) ? 'have a length' : 'be'}`;
  if (code === 'custom') return REFINEMENT;
  if (code === 'unrecognized_keys') return UNKNOWN_NAME;
  if (code === 'too_big') return `${bound} ${inclusive === false ? '<' : '<='} ${issue.maximum}`;
  if (code === 'too_small') return `${bound} ${inclusive === false ? '>' : '>='} ${issue.minimum}`;
  if (code === 'not_multiple_of') return `must be a multiple of ${issue.divisor}`;
  if (code === 'invalid_format') return `must match format "${issue.format}"`;
  if (isAbsent) return 'is missing';
  if (code === 'invalid_type') return `must be ${issue.expected}`;
  return values === undefined ? MISMATCH : `must be ${values.map(formatLiteral).join(' or ')}`;
}

function describeValibot({ kind, type, expected, issues }: ValibotIssue, isAbsent: boolean): string {
  if (/^(?:custom|raw_transform|(?:raw_|partial_)?check)$/.test(type ?? '')) return REFINEMENT;
  if (kind !== 'schema') return `fails the check ${type}${expected ? ` (${expected})` : ''}`;
  if (isAbsent) return 'is missing';
  // The value has the type of an alternative, which rejects one of its parts.
  if (type === 'union' && issues?.some(({ path }) => path !== undefined)) return MISMATCH;
  return expected === 'never' ? UNKNOWN_NAME : `must be ${expected}`;
}

function formatLiteral(value: unknown): string {
  return typeof value === 'string' ? JSON.stringify(value) : String(value);
}
