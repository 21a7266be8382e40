/** Compiles the JSON Schema of `--schema`. */
import { Ajv, type KeywordDefinition, type Options, type SchemaObject } from 'ajv';
import { Ajv2020 } from 'ajv/dist/2020.js';
import formats from 'ajv-formats';
import { UserError } from '../../platform/text/user-error.ts';
import { printable } from '../terminal/printable.ts';
import { type ErrorsOf, mismatchesOf } from './json-schema-errors.ts';
import type { FileSchema, SchemaFile } from './schema.ts';

const DRAFT_07 = /^https?:\/\/json-schema\.org\/draft-07\/schema#?$/;
const DRAFT_2020 = /^https?:\/\/json-schema\.org\/draft\/2020-12\/schema#?$/;

/** The keywords that can reject an object. A schema with none of them accepts every file. */
const VALIDATING_KEYWORDS = `$ref $dynamicRef type enum const allOf anyOf oneOf not if properties patternProperties
  additionalProperties unevaluatedProperties propertyNames required minProperties maxProperties dependencies
  dependentRequired dependentSchemas`.split(/\s+/);

const OPTIONS: Options = {
  allErrors: true,
  // An error of a union must have its alternatives and its value.
  verbose: true,
  ownProperties: true,
  // As in the standard, unknown keywords and formats are annotations. Zod emits both.
  strict: false,
  strictNumbers: true,
  logger: false,
  code: { regExp: Object.assign(compilePattern, { code: 'compilePattern' }) },
};

/** Ajv's own keyword allows only an absolute rounding error, so 300000.03 would not be a multiple of 0.01. */
const MULTIPLE_OF: KeywordDefinition = {
  keyword: 'multipleOf',
  type: 'number',
  errors: false,
  error: { message: ({ schema }) => `must be a multiple of ${schema}` },
  validate: (step: number, value: number) =>
    Math.abs(value / step - Math.round(value / step)) <= 4 * Number.EPSILON * Math.abs(value / step),
};

/** Zod exports these formats, but accepts more than Ajv: `https://example.com/{id}`, `root@localhost` and `PT0.5S`. */
const WIDER_FORMATS: Record<string, (text: string) => boolean> = {
  uri: (text) => URL.canParse(text),
  email: (text) => /^[^\s@]+@[^\s@]+$/.test(text),
  duration: (text) => (formats.default.get('duration') as RegExp).test(text.replace(/[.,]\d+S$/, 'S')),
};

/** @throws {UserError} if the schema cannot be used */
export function compileJsonSchema(file: SchemaFile): FileSchema {
  const errorsOf = compile(file);
  const hasDynamicRef = /"\$(?:dynamic|recursive)Ref"/.test(file.text);
  return async (value) => {
    try {
      return mismatchesOf(errorsOf, value, hasDynamicRef);
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      throw new UserError(`${file.name} refers to itself without end: correct its $ref`);
    }
  };
}

function compile({ name, text }: SchemaFile): ErrorsOf {
  const { $schema, ...schema } = parse(text, name);
  if ($schema !== undefined && !DRAFT_07.test($schema) && !DRAFT_2020.test($schema))
    throw new UserError(
      `${name} is a schema of '${printable(String($schema))}': convert it to draft 2020-12 or draft-07`,
    );
  if (!VALIDATING_KEYWORDS.some((keyword) => keyword in schema))
    throw new UserError(`${name} would accept every file: add type, properties or $ref to its top level`);
  const ajv = DRAFT_07.test($schema ?? '') ? new Ajv(OPTIONS) : new Ajv2020(OPTIONS);
  // Ajv rejects draft-04's `id`, which is also a name in Zod's metadata.
  formats.default(ajv.removeKeyword('id'));
  ajv.removeKeyword('multipleOf').addKeyword(MULTIPLE_OF);
  for (const [format, accepts] of Object.entries(WIDER_FORMATS)) ajv.addFormat(format, accepts);
  // An asynchronous schema would return a promise, which looks like success.
  const root = { ...schema, $async: false };
  try {
    ajv.addSchema(root, 'root').getSchema('root');
  } catch (error) {
    throw new UserError(`${name} is not a valid JSON Schema: ${printable((error as Error).message)}`);
  }
  const references = new Map(referencesOf(root, 'root#'));
  return (value, part) => {
    const validate = typeof part === 'boolean' ? ajv.compile(part) : ajv.getSchema(references.get(part) ?? 'root')!;
    return validate(value) ? [] : validate.errors!;
  };
}

/** Yields each object below `parent` with its `$ref`. */
function* referencesOf(parent: object, reference: string): Generator<[unknown, string]> {
  for (const [name, part] of Object.entries(parent)) {
    if (typeof part !== 'object' || part === null) continue;
    const own = `${reference}/${encodeURIComponent(name.replaceAll('~', '~0').replaceAll('/', '~1'))}`;
    yield [part, own];
    yield* referencesOf(part, own);
  }
}

function parse(text: string, name: string): SchemaObject {
  try {
    const schema: unknown = JSON.parse(text);
    if (typeof schema === 'object' && schema !== null && !Array.isArray(schema)) return schema;
  } catch {
    // The parser's message quotes the text, which may be the settings file by mistake.
  }
  throw new UserError(`${name} is not a JSON object: pass a JSON Schema, or a .ts or .js module, to --schema`);
}

/** Zod exports a pattern without its flags. Unicode classes require `u`, which forbids needless escapes such as `\@`. */
function compilePattern(pattern: string): RegExp {
  try {
    return new RegExp(pattern, 'u');
  } catch {
    return new RegExp(pattern);
  }
}
