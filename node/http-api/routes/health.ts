/** Routes for liveness, readiness, metrics and version. None of them needs a quorum. */
import type { ApiReadiness } from '../../../client/api/status.ts';
import type { Exchange } from '../server/exchange.ts';

const readyParameters: ReadonlySet<string> = new Set(['verbose']);

/**
 * Checks only that the event loop is responsive. A stricter liveness probe would turn a short outage into a restart
 * storm.
 */
export async function livez(exchange: Exchange): Promise<void> {
  exchange.send(200, ['Content-Type', 'text/plain; charset=utf-8'], 'ok\n');
}

export async function readyz(exchange: Exchange): Promise<void> {
  const isVerbose = exchange.query(readyParameters).flag('verbose', false);
  const { drain, member } = exchange.api;
  const { ready, checks } = drain.readiness(member.readiness());
  const response: ApiReadiness = { ready, checks: isVerbose ? checks : checks.filter((check) => !check.ok) };
  exchange.json(ready ? 200 : 503, response);
}

/** Like etcd, this and `version` ignore parameters, which some scrapers add. */
export async function metrics(exchange: Exchange): Promise<void> {
  const { api, clientRequest } = exchange;
  const { contentType, text } = await clientRequest.runIn(api.member.admission.scrapes, () => api.metrics.exposition());
  exchange.send(200, ['Content-Type', contentType], text);
}

export async function version(exchange: Exchange): Promise<void> {
  exchange.json(200, exchange.api.version);
}
