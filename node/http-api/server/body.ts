/** Parses and validates JSON bodies, within the memory budget. */

import type { z } from 'zod';
import { decodeDocument, NotUtf8 } from '../../../platform/text/utf8.ts';
import { parseWithinBudget, scanDocument } from '../../admission/json-cost.ts';
import type { Call } from './call.ts';
import { invalid } from './errors.ts';

/** The copies of a JSON body: its parsed strings, and the keys and values that are decoded from them. */
const JSON_COPIES = 2;
/** An error quotes the unknown fields, which can fill the whole body. */
const MAX_PROBLEMS_LENGTH = 4096;

/**
 * @param decode validates the parsed body, whose objects are charged only until it returns
 * @param ifEmpty the value to use for an empty body; if undefined, an empty body is an error
 */
export async function readJson<T>(
  call: Call,
  decode: (json: unknown) => T,
  ifEmpty?: unknown,
  maxBytes: number = call.api.limits.maxJsonBytes,
): Promise<{ body: Buffer; decoded: T }> {
  const body = await call.readBody(maxBytes, 1 + JSON_COPIES);
  if (body.length === 0) {
    if (ifEmpty === undefined) throw invalid('the request body is empty; it must be JSON');
    return { body, decoded: decode(ifEmpty) };
  }
  return { body, decoded: await parseJson(call, body, decode) };
}

export async function parseJson<T>(call: Call, body: Buffer, decode: (json: unknown) => T): Promise<T> {
  await call.takeTurn();
  call.clientRequest.hold(JSON_COPIES * body.length);
  const text = orInvalid(() => decodeDocument(body, 'the request body'));
  const parse = (): T => decode(orInvalid(() => JSON.parse(text)));
  return parseWithinBudget(call.clientRequest, scanDocument(text), parse);
}

function orInvalid<T>(parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    if (error instanceof NotUtf8) throw invalid(error.message);
    throw invalid(`the request body is not JSON: ${(error as Error).message}`);
  }
}

/** Reads a JSON body and validates it against a schema. The error names the invalid fields. */
export async function readBodyAs<T>(
  call: Call,
  schema: z.ZodType<T>,
  ifEmpty?: unknown,
  maxBytes?: number,
): Promise<T> {
  return (await readJson(call, (json) => validate(json, schema), ifEmpty, maxBytes)).decoded;
}

function validate<T>(json: unknown, schema: z.ZodType<T>): T {
  const parsed = schema.safeParse(json);
  if (parsed.success) return parsed.data;
  const problems = parsed.error.issues.map(({ path, message }) => `${['body', ...path].join('.')}: ${message}`);
  throw invalid(problems.join('; ').slice(0, MAX_PROBLEMS_LENGTH));
}
