/**
 * Decides whether a successful response is a member's result. A proxy can return its own login page or maintenance
 * notice with status 200. It can also remove the `x-quorate-*` headers, so no result requires them.
 */
import { apiHeaders } from '../api/headers.ts';
import { ForeignResponseError } from '../errors.ts';
import { isError } from './is-error.ts';
import { discardBody, readJson } from './response-body.ts';

/** The fields that identify a JSON result, and their types. Calls on keys have `revision`. */
const FIELD_TYPES = {
  revision: 'number',
  ttl_seconds: 'number',
  leases: 'object',
  limits: 'object',
  had_limit: 'boolean',
  incarnation: 'string',
  quorate: 'string',
  cluster_id: 'string',
  config_index: 'number',
  leader: 'number',
  peers: 'object',
  ok: 'boolean',
  clients: 'object',
  disconnected: 'number',
  nodes: 'object',
  header: 'object',
  token: 'string',
} as const;

const CONTENT_TYPES = { Bytes: 'application/octet-stream', Events: 'text/event-stream' } as const;

type Raw = keyof typeof CONTENT_TYPES;
/** A raw body, or JSON with this field. */
export type Expected = Raw | keyof typeof FIELD_TYPES;

/** A revision, as in `"81"` or `W/"81-gzip"`. Web servers give their own pages ETags of other forms. */
const REVISION_ETAG = /^(?:W\/)?"\d+(?:[-;]+[a-z]{2,8})?"$/;

/**
 * @returns the parsed body of a JSON result. A raw body is left unread.
 * @throws {ForeignResponseError} if the response is not a member's
 */
export async function acceptResult(
  response: Response,
  expected: Expected,
  endpoint: string,
  onData: () => void,
): Promise<unknown> {
  const { headers, status } = response;
  const contentType = headers.get('content-type')?.split(';')[0]?.trim().toLowerCase();
  const isWebPage = contentType === 'text/html';
  if (isRaw(expected)) {
    if (contentType === CONTENT_TYPES[expected]) return undefined;
    if (Object.values(apiHeaders).some((name) => headers.get(name))) return undefined;
    if (expected === 'Bytes' && !isWebPage && REVISION_ETAG.test(headers.get('etag') ?? '')) return undefined;
    discardBody(response);
  } else {
    const body = (await readJson(response, onData).catch(ignoreSyntaxError)) as Record<string, unknown> | null;
    if (typeof body?.[expected] === FIELD_TYPES[expected]) return body;
  }
  throw new ForeignResponseError(endpoint, status, isWebPage);
}

function isRaw(expected: Expected): expected is Raw {
  return expected in CONTENT_TYPES;
}

function ignoreSyntaxError(error: unknown): null {
  if (isError(error) && error.name === 'SyntaxError') return null;
  throw error;
}
