/** Measures the load by host, connection and key prefix during one interval. */
import type { ApiLoad, ApiTop } from '../../client/api/load.ts';
import type { Admission } from '../admission/admission.ts';
import type { Client } from '../admission/client.ts';
import type { ClientRequest } from '../admission/client-request.ts';
import { displayText, displayUser, MAX_SHOWN_BYTES } from './display-text.ts';
import { costOf, type Load, LoadTable, type Work } from './load-table.ts';

export type SampledLoad = Pick<ApiTop, 'seconds' | 'hosts' | 'clients' | 'prefixes'>;

const SLASH = 0x2f;
const NO_WORK: Work = { rowsScanned: 0, requestBytes: 0, responseBytes: 0 };

export class LoadSample {
  readonly #admission: Admission;
  readonly #depth: number;
  readonly #startedMs: number;
  /** What running requests had done before the interval. The limit on open requests bounds its size. */
  readonly #earlierWork = new WeakMap<ClientRequest, Work>();
  readonly #hosts = new LoadTable<string>();
  readonly #clients = new LoadTable<Client>();
  readonly #prefixes = new LoadTable<string>();

  /** @param depth the number of path segments in a prefix */
  constructor(admission: Admission, depth: number) {
    this.#admission = admission;
    this.#depth = depth;
    this.#startedMs = admission.clock.nowMs();
    for (const request of admission.requests.values()) this.#earlierWork.set(request, subtract(request, NO_WORK));
  }

  /** Counts a request once: when it ends, or when the interval does. */
  count(request: ClientRequest): void {
    if (request.isEnvelope) return;
    const earlier = request.startedMs > this.#startedMs ? undefined : this.#earlierWork.get(request);
    const work = earlier === undefined ? request : subtract(request, earlier);
    const requests = earlier === undefined ? 1 : 0;
    if (requests === 0 && costOf(work) === 0) return;
    const { client, range } = request;
    this.#hosts.add(client.host.address, requests, work);
    this.#clients.add(client, requests, work);
    if (range !== null) this.#prefixes.add(prefixOf(range.key, this.#depth), requests, work);
  }

  finish(limit: number): SampledLoad {
    const { clients, clock, memory, requests } = this.#admission;
    for (const request of requests.values()) this.count(request);
    const held = new Map<string, { connections: number; memory_bytes: number }>();
    for (const client of clients) {
      const { host } = client;
      const bytes = memory.usedBytesOf(client);
      const hostBytes = (held.get(host.address)?.memory_bytes ?? 0) + bytes;
      held.set(host.address, { connections: host.clients.size, memory_bytes: hostBytes });
      // A client that only holds memory or connections must appear too.
      const cost = client.requestCount + bytes / 1024;
      this.#hosts.add(host.address, 0, NO_WORK, 1 + cost);
      if (cost > 0) this.#clients.add(client, 0, NO_WORK, cost);
    }
    return {
      seconds: Math.round(clock.nowMs() - this.#startedMs) / 1000,
      hosts: this.#hosts.heaviest(limit).map(({ subject: host, ...load }) => ({
        host,
        ...(held.get(host) ?? { connections: 0, memory_bytes: 0 }),
        ...loadJson(load),
      })),
      clients: this.#clients.heaviest(limit).map(({ subject: client, ...load }) => ({
        client: client.address,
        user: displayUser(client.user),
        open_requests: client.requestCount,
        memory_bytes: memory.usedBytesOf(client),
        ...loadJson(load),
      })),
      prefixes: this.#prefixes.heaviest(limit).map(({ subject: prefix, ...load }) => ({
        prefix: displayText(Buffer.from(prefix, 'latin1')),
        ...loadJson(load),
      })),
    };
  }
}

/** Up to `depth` leading segments, in Latin-1. A key without a slash after its first byte is its own prefix. */
function prefixOf(key: Buffer, depth: number): string {
  const length = Math.min(key.length, MAX_SHOWN_BYTES + 1);
  let end = length;
  for (let at = 1, segments = 0; at < length && segments < depth; at++) {
    if (key[at] !== SLASH) continue;
    end = at + 1;
    segments += 1;
  }
  return key.toString('latin1', 0, end);
}

function subtract(total: Work, earlier: Work): Work {
  return {
    rowsScanned: total.rowsScanned - earlier.rowsScanned,
    requestBytes: total.requestBytes - earlier.requestBytes,
    responseBytes: total.responseBytes - earlier.responseBytes,
  };
}

function loadJson({ requests, rowsScanned, requestBytes, responseBytes }: Load): ApiLoad {
  return { requests, rows_scanned: rowsScanned, request_bytes: requestBytes, response_bytes: responseBytes };
}
