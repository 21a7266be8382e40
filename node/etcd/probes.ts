/** etcd's `/livez` and `/readyz`, with a subpath per check and the parameters `exclude` and `verbose`. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Member } from '../server/api/types.ts';
import { listFailedChecks, passesProbe } from '../server/health/effects.ts';
import type { Range } from '../store/types.ts';

/** Rejects with the reason if the check fails. */
type Check = (member: Member, timeoutMs: number) => Promise<unknown>;

const ONE_KEY: Range = {
  kind: 'Range',
  key: Buffer.of(0),
  rangeEnd: null,
  revision: 0,
  limit: 1,
  sort: null,
  keysOnly: true,
  countOnly: false,
  minModRevision: 0,
  maxModRevision: null,
  minCreateRevision: 0,
  maxCreateRevision: null,
};

function readCheck(consistency: 'serializable' | 'linearizable'): Check {
  return async (member, timeoutMs) => {
    // Name the cause, instead of waiting for a read that may hang too.
    const [failed] = listFailedChecks(member.faults(), `etcd.${consistency}Read`);
    if (failed !== undefined) throw new Error(failed.message);
    await member.range(ONE_KEY, { consistency, timeoutMs });
  };
}

const serializableRead = readCheck('serializable');

const probes: Readonly<Record<string, Readonly<Record<string, Check>>>> = {
  livez: {
    // Skip the read while the member is not ready. It may be waiting for its cluster, and a restart would not help.
    serializable_read: async (member, timeoutMs) => {
      if (passesProbe(member.faults(), 'ready')) await serializableRead(member, timeoutMs);
    },
  },
  readyz: {
    data_corruption: async (member) => {
      if (!passesProbe(member.faults(), 'etcd.dataCorruption')) throw new Error('alarm activated: CORRUPT');
    },
    serializable_read: serializableRead,
    linearizable_read: readCheck('linearizable'),
    non_learner: async (member) => {
      if (member.position().isLearner) throw new Error('not supported for learner');
    },
  },
};

/** Serves a request. Returns false if it is not for one of the probes. */
export function serveProbe(
  member: Member,
  timeoutMs: number,
  request: IncomingMessage,
  response: ServerResponse,
): boolean {
  const [, probe, only, search] = /^\/(livez|readyz)(?:\/([^?]*))?(?:\?(.*))?$/.exec(request.url!) ?? [];
  if (probe === undefined) return false;
  const query = new URLSearchParams(search);
  const excluded = query.getAll('exclude');
  const checks = Object.entries(probes[probe]!).filter(([name]) =>
    only === undefined ? !excluded.includes(name) : name === only,
  );
  if (only !== undefined && checks.length === 0) sendText(response, 404, `/${probe} has no such check\n`);
  else if (request.method !== 'GET') sendText(response.setHeader('Allow', 'GET'), 405, 'Method Not Allowed\n');
  else {
    const results = checks.map(([name, check]) =>
      check(member, timeoutMs).then(
        () => `[+]${name} ok\n`,
        (error: Error) => `[-]${name} failed: ${error.message}\n`,
      ),
    );
    void Promise.all(results).then((lines) => {
      if (lines.some((line) => line.startsWith('[-]'))) sendText(response, 503, lines.join(''));
      else sendText(response, 200, `${query.has('verbose') ? lines.join('') : ''}ok\n`);
    });
  }
  return true;
}

export function sendText(response: ServerResponse, status: number, text: string): void {
  if (response.destroyed) return;
  response.writeHead(status, { 'Content-Type': 'text/plain; charset=utf-8', 'X-Content-Type-Options': 'nosniff' });
  response.end(text);
}
