/** Recognizes HTTP responses that reach an import by accident, and would otherwise pass for settings. Pure. */
import { isObject } from './entries.ts';
import type { JsonFields } from './records.ts';

const ERROR_FIELD =
  /^(?:errors?|error_?(?:code|description|message)|message|code|status(?:_?code)?|details?|reason|title|type|instance|timestamp|path|request_?id|documentation_url)$/i;

/** Returns what the document is and what to do, or null if it looks like settings. */
export function describeResponse(fields: JsonFields): string | null {
  if (isErrorBody(fields)) return 'an error response: check the command that produced it';
  const isRange = Array.isArray(fields['items']) && ['revision', 'count', 'more'].every((name) => name in fields);
  return isRange ? "a page of GET /v1/kv: use quorate export, or filter it with jq '.items[]'" : null;
}

/** Settings can have names such as `message` or `path` too, so one of the fields must also report a failure. */
function isErrorBody(fields: JsonFields): boolean {
  if (fields['kind'] === 'Status' && fields['status'] === 'Failure') return true;
  const names = Object.keys(fields);
  if (!names.every((name) => ERROR_FIELD.test(name))) return false;
  const { error, errors, code, status, statusCode, message } = fields;
  if (typeof error === 'string' || Array.isArray(errors)) return true;
  if (isObject(error)) return 'code' in error || 'message' in error;
  if (message !== undefined && (typeof code === 'number' || 'documentation_url' in fields)) return true;
  return names.length > 1 && [status, statusCode].some((value) => Number(value) >= 400 && Number(value) < 600);
}
