/** `GET /v1/uploads`: lets a client tell a slow upload from a dead connection, and avoid one that is too large. */
import type { ApiUploads } from '../../../client/api/uploads.ts';
import type { Exchange } from '../server/exchange.ts';

const parameters: ReadonlySet<string> = new Set(['ids']);

export async function uploads(exchange: Exchange): Promise<void> {
  const ids = [...new Set(exchange.query(parameters).text('ids')?.split(','))];
  const { maxRequestBytes, maxJsonBytes } = exchange.api.limits;
  const report: ApiUploads = {
    uploads: exchange.api.uploads.report(ids),
    max_value_bytes: maxRequestBytes,
    max_json_bytes: maxJsonBytes,
  };
  // Behind a TCP load balancer, only a new connection can reach the member that has the other uploads.
  const closing = report.uploads.length < ids.length ? ['Connection', 'close'] : [];
  exchange.send(200, ['Content-Type', 'application/json', ...closing], JSON.stringify(report));
}
