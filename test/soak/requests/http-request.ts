/** Draws a request for a route of the HTTP API. */
import type { Draw } from './draw.ts';

export type Request = {
  readonly method: string;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
  /** The body in readable form, for reports. */
  readonly content: unknown;
};

const KEY_PARAMETER = /^(key|prefix|from|to)(_base64)?$/;
const FLAG = /^(prev|all|keys|verbose|forward|serializable|skip_.*|.*_only)$/;
/** The routes that reject a request without this parameter. */
const REQUIRED: Readonly<Record<string, string>> = { '/v1/revision': 'at', '/v1/log': 'from', '/v1/hash': 'revision' };

/** @param parameters the query parameters that the route accepts */
export function drawHttpRequest(method: string, route: string, parameters: readonly string[], draw: Draw): Request {
  const { key, end } = draw.keys(method === 'GET' ? 'Read' : 'Write', parameters.includes('prefix'));
  const query = new URLSearchParams();
  const selectsKeys = parameters.includes('key') || parameters.includes('prefix');
  if (selectsKeys) {
    const range = end === '\0' ? { from: key } : draw.shape.pick([{ prefix: key }, { from: key, to: end }]);
    for (const [name, text] of Object.entries(end === null ? { key } : range)) query.set(...encoded(name, text!, draw));
  }
  for (const name of parameters) {
    if (selectsKeys && KEY_PARAMETER.test(name)) continue;
    if (REQUIRED[route] === name || draw.hasOption()) query.set(name, drawParameter(name, draw));
  }
  const path = route
    .replace(':key', encodeURIComponent(key))
    .replace(':directory/:file', 'page/dom.js')
    .replace(':file', 'app.js')
    .replaceAll(/:\w+/g, () => String(draw.integer('id')));
  const content = method === 'PUT' || method === 'POST' ? drawBody(route, draw) : Buffer.alloc(0);
  return {
    method: method === 'GET' && draw.shape.chance(0.05) ? 'HEAD' : method,
    path: query.size === 0 ? path : `${path}?${query.toString()}`,
    headers: drawHeaders(draw),
    body: Buffer.isBuffer(content) ? content : Buffer.from(JSON.stringify(content)),
    content,
  };
}

function encoded(name: string, text: string, draw: Draw): [name: string, text: string] {
  return draw.hasOption() ? [`${name}_base64`, btoa(text)] : [name, text];
}

function drawParameter(name: string, draw: Draw): string {
  if (FLAG.test(name)) return String(draw.shape.chance(0.8));
  switch (name) {
    case 'consistency':
      return draw.shape.pick(['serializable', 'linearizable']);
    case 'timeout':
      return draw.shape.pick(['0.001', '1', '60']);
    case 'format':
      return 'etcd';
    case 'at':
      return new Date(Date.now() - (draw.integer(name) % 2 ** 32)).toISOString();
    default:
      return String(draw.integer(name));
  }
}

function drawHeaders(draw: Draw): Record<string, string> {
  if (!draw.hasOption()) return {};
  const revision = draw.integer('revision');
  const tag = draw.shape.pick(['*', `"${revision}"`]);
  return draw.shape.pick<Record<string, string>>([
    { 'idempotency-key': draw.uniqueText() },
    { 'if-match': tag },
    { 'if-none-match': tag },
    { 'last-event-id': String(revision) },
  ]);
}

function drawBody(route: string, draw: Draw): object {
  switch (route) {
    case '/v1/txn':
      return drawTxn(draw);
    case '/v1/leases':
      return { ttl_seconds: draw.integer('ttl'), ...someOf({ id: String(draw.integer('id')) }, draw) };
    case '/v1/compact':
      return { revision: draw.integer('revision') };
    default:
      return draw.value();
  }
}

function drawTxn(draw: Draw): object {
  const branches = ['then', 'else'].map((name) => [name, draw.list(() => drawTxnOperation(draw))]);
  return { ...Object.fromEntries(branches), if: draw.list(() => drawComparison(draw)) };
}

function drawComparison(draw: Draw): object {
  const keys = drawKeyFields('Read', true, draw);
  const target = draw.shape.pick(['value', 'create_revision', 'mod_revision', 'version', 'lease', 'exists']);
  if (target === 'exists') return { ...keys, exists: draw.shape.chance(0.5) };
  const operand = target === 'value' || target === 'lease' ? String(draw.integer(target)) : draw.integer(target);
  return { ...keys, [target]: operand, comparison: draw.shape.pick(['=', '!=', '<', '>']) };
}

function drawTxnOperation(draw: Draw): object {
  switch (draw.shape.pick(['get', 'get', 'get', 'put', 'put', 'delete', 'txn'] as const)) {
    case 'get': {
      const options = someOf({ limit: draw.integer('limit'), keys_only: true, count_only: true }, draw);
      return { get: { ...drawKeyFields('Read', true, draw), ...options } };
    }
    case 'put': {
      const options = someOf({ lease: String(draw.integer('lease')), prev: true }, draw);
      const [name, value] = encoded('value', draw.value().toString(), draw);
      return { put: { ...drawKeyFields('Write', false, draw), [name]: value, ...options } };
    }
    case 'delete':
      return { delete: { ...drawKeyFields('Write', true, draw), ...someOf({ prev: true }, draw) } };
    case 'txn':
      return { txn: drawTxn(draw) };
  }
}

function drawKeyFields(access: 'Read' | 'Write', mayBeRange: boolean, draw: Draw): object {
  const { key, end } = draw.keys(access, mayBeRange);
  const range = end === null ? [] : [draw.hasOption() ? ['prefix', true] : encoded('range_end', end, draw)];
  return Object.fromEntries([encoded('key', key, draw), ...range]);
}

function someOf(options: object, draw: Draw): object {
  return Object.fromEntries(Object.entries(options).filter(() => draw.hasOption()));
}
