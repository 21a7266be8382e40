/** Recognizes HTTP responses that reach an import by accident, and would otherwise pass for settings. Pure. */
import { isObject } from './entries.ts';
import type { JsonFields } from './records.ts';

const ERROR_FIELD =
  /^(?:errors?|error_?(?:code|description|message)|message|code|status(?:_?code)?|details?|reason|title|type|instance|timestamp|path|request_?id|documentation_url)$/i;

export function isRangeResponse(fields: JsonFields): boolean {
  return Array.isArray(fields['items']) && ['revision', 'count', 'more'].every((name) => name in fields);
}

/** Settings can have names such as `message` or `path` too, so one of the fields must also report a failure. */
export function looksLikeErrorResponse(fields: JsonFields): boolean {
  if (fields['kind'] === 'Status' && fields['status'] === 'Failure') return true;
  const names = Object.keys(fields);
  if (!names.every((name) => ERROR_FIELD.test(name))) return false;
  const { error, errors, code, status, statusCode, message } = fields;
  if (typeof error === 'string' || Array.isArray(errors)) return true;
  if (isObject(error)) return 'code' in error || 'message' in error;
  if (message !== undefined && (typeof code === 'number' || 'documentation_url' in fields)) return true;
  return names.length > 1 && [status, statusCode].some((value) => Number(value) >= 400 && Number(value) < 600);
}
