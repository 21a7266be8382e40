/** Checks a settings file against a JSON Schema. Values can be secrets, so no message has one. */
import {
  Ajv,
  type ErrorObject,
  type KeywordDefinition,
  type Options,
  type SchemaObject,
  type ValidateFunction,
} from 'ajv';
import { Ajv2020 } from 'ajv/dist/2020.js';
import formats from 'ajv-formats';
import { UserError } from '../../platform/text/user-error.ts';
import { printable } from '../terminal/printable.ts';
import { flatten } from './flatten.ts';
import { Problems } from './problems.ts';
import type { Fields, Tree } from './tree.ts';

/** The text of a schema, and the name of its file. */
export type SchemaFile = { readonly name: string; readonly text: string };

const DRAFT_07 = /^https?:\/\/json-schema\.org\/draft-07\/schema#?$/;
const DRAFT_2020 = /^https?:\/\/json-schema\.org\/draft\/2020-12\/schema#?$/;

const OPTIONS: Options = {
  allErrors: true,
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

/** @throws {UserError} with the line and the path of each mismatch */
export function checkAgainstSchema(root: Fields, name: string, schema: SchemaFile): void {
  const validate = compile(schema);
  const [whole] = flatten(root, name, 0);
  try {
    if (validate(JSON.parse(whole!.value.toString()))) return;
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    throw new UserError(`${schema.name} refers to itself without end: correct its $ref`);
  }
  const problems = new Problems();
  for (const error of validate.errors!) problems.add(describe(error, root, name));
  problems.throwIfAny();
}

function compile({ name, text }: SchemaFile): ValidateFunction {
  const { $schema, ...schema } = parse(text, name);
  if ($schema !== undefined && !DRAFT_07.test($schema) && !DRAFT_2020.test($schema))
    throw new UserError(
      `${name} is a schema of '${printable(String($schema))}': convert it to draft 2020-12 or draft-07`,
    );
  const ajv = DRAFT_07.test($schema ?? '') ? new Ajv(OPTIONS) : new Ajv2020(OPTIONS);
  // Ajv rejects draft-04's `id`, which is also a name in Zod's metadata.
  formats.default(ajv.removeKeyword('id'));
  ajv.removeKeyword('multipleOf').addKeyword(MULTIPLE_OF);
  for (const [format, accepts] of Object.entries(WIDER_FORMATS)) ajv.addFormat(format, accepts);
  try {
    // An asynchronous schema would return a promise, which looks like success.
    return ajv.compile({ ...schema, $async: false });
  } catch (error) {
    throw new UserError(`${name} is not a valid JSON Schema: ${printable((error as Error).message)}`);
  }
}

function parse(text: string, name: string): SchemaObject {
  try {
    const schema: unknown = JSON.parse(text);
    if (typeof schema === 'object' && schema !== null && !Array.isArray(schema)) return schema;
  } catch {
    // The parser's message quotes the text, which may be the settings file by mistake.
  }
  throw new UserError(`${name} is not a JSON object: pass a JSON Schema to --schema`);
}

/** Zod exports a pattern without its flags. Unicode classes require `u`, which forbids needless escapes such as `\@`. */
function compilePattern(pattern: string): RegExp {
  try {
    return new RegExp(pattern, 'u');
  } catch {
    return new RegExp(pattern);
  }
}

function describe({ instancePath, params, message, propertyName }: ErrorObject, root: Fields, name: string): string {
  const path = instancePath
    .split('/')
    .slice(1)
    .map((segment) => segment.replaceAll('~1', '/').replaceAll('~0', '~'));
  const unknown: string | undefined = params['additionalProperty'] ?? params['unevaluatedProperty'];
  const own = unknown ?? propertyName;
  if (own !== undefined) path.push(own);
  const subject = path.length === 0 ? 'the top level' : `'${printable(path.join('.'))}'`;
  const why =
    unknown === undefined
      ? `${propertyName === undefined ? '' : 'has a name that '}${printable(message!)}`
      : 'is not in the schema: correct the name, or remove it';
  const position = positionOf(path, root);
  return `${name}${position === null ? '' : `, ${position}`}: ${subject} ${why}`;
}

/** The position of the last name in the path. */
function positionOf(path: readonly string[], root: Fields): string | null {
  let tree: Tree = root;
  let position: string | null = null;
  for (const segment of path) {
    if (Array.isArray(tree)) tree = tree[Number(segment)]!;
    else ({ tree, position } = (tree as Fields).get(segment)!);
  }
  return position;
}
