/** `POST /v1/batch`: runs independent calls through their usual handlers, and sends each result when it is ready. */

import { MAX_BATCH_BYTES } from '../../../client/api/batch.ts';
import { BatchResponse } from '../server/batch-response.ts';
import { BatchedCall } from '../server/batched-call.ts';
import type { Call } from '../server/call.ts';
import { ClientGone, invalid } from '../server/errors.ts';
import type { Exchange } from '../server/exchange.ts';
import { recognizeAdministrator } from '../server/recognize-administrator.ts';
import { readBatch } from './batch-request.ts';
import { increment } from './increment.ts';
import { deleteKey, getKey, inQuery, keyPathPrefix, keyRoute, putKey, serveKeyInPath } from './kv-key.ts';
import { keysOfQuery } from './requested-keys.ts';
import { txn } from './txn.ts';

const noParameters: ReadonlySet<string> = new Set();

export async function batch(exchange: Exchange): Promise<void> {
  exchange.query(noParameters);
  const entries = await readBatch(exchange, await exchange.readBody(MAX_BATCH_BYTES));
  const response = new BatchResponse(exchange, entries.length);
  for (const [index, { request, body }] of entries.entries()) {
    const turn = exchange.takeTurn();
    if (turn !== undefined) await turn;
    if (!exchange.isWanted) throw new ClientGone();
    const route = routeOf(request.url!);
    const call = new BatchedCall(exchange.api, request, route, body, response, index);
    void (route === keyRoute ? serveKeyInPath(call) : serveOther(call));
  }
}

function routeOf(url: string): string {
  if (url.startsWith(keyPathPrefix)) return keyRoute;
  const [path] = url.split('?', 1);
  return path === '/v1/kv' || path === '/v1/txn' || path === '/v1/increment' ? path : 'unknown';
}

const keyHandlers = {
  GET: [getKey, inQuery.get],
  PUT: [putKey, inQuery.put],
  DELETE: [deleteKey, inQuery.delete],
} as const;

async function serveOther(call: Call): Promise<void> {
  const { method } = call.request;
  try {
    if (method === 'GET') await recognizeAdministrator(call);
    call.admit();
    if (call.route === '/v1/txn' && method === 'POST') return await txn(call);
    if (call.route === '/v1/increment' && method === 'POST') return await increment(call);
    if (call.route === '/v1/kv' && (method === 'GET' || method === 'PUT' || method === 'DELETE')) {
      const [serve, parameters] = keyHandlers[method];
      const query = call.query(parameters);
      const keys = keysOfQuery(query);
      if (keys?.rangeEnd === null) return await serve(call, keys, query);
    }
    throw invalid('a batch carries only transactions and calls on single keys; send this call in its own request');
  } catch (error) {
    await call.failExplained(error);
  }
}
