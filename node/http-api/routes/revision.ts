/** `GET /v1/revision`: the store's revision at a wall-clock time. */
import type { ApiRevisionAt } from '../../../client/api/keys.ts';
import { parseTimeMs } from '../../../platform/text/timestamp.ts';
import { invalid } from '../server/errors.ts';
import type { Exchange } from '../server/exchange.ts';
import { readOptions, readParameters } from '../server/request-options.ts';

const parameters: ReadonlySet<string> = new Set(['at', ...readParameters]);

export async function revisionAt(exchange: Exchange): Promise<void> {
  const query = exchange.query(parameters);
  const wallMs = parseTime(query.text('at'));
  const found = await exchange.member.perform('revisionAt', wallMs, readOptions(query, exchange));
  if (!found.isKnown) {
    const { compactedRevision: compacted_revision, oldestWallMs } = found;
    const reach =
      oldestWallMs === null
        ? 'no times have been recorded yet'
        : `the oldest recorded time is ${isoTime(oldestWallMs)}`;
    return exchange.refuse('compacted', `no revision is recorded for ${isoTime(wallMs)}: ${reach}`, {
      compacted_revision,
    });
  }
  const response: ApiRevisionAt = {
    revision: found.revision,
    time: isoTime(found.wallMs),
    latest_revision: found.latestRevision,
  };
  if (found.firstRevision !== found.revision) response.first_revision = found.firstRevision;
  exchange.json(200, response);
}

function isoTime(wallMs: number): string {
  return new Date(wallMs).toISOString();
}

function parseTime(text: string | null): number {
  const timeMs = parseTimeMs(text ?? '');
  if (timeMs !== null) return timeMs;
  throw invalid(
    `'at' is '${text ?? ''}'; it must be an RFC 3339 time such as 2026-12-18T14:05:00Z (write an offset of ` +
      '+01:00 as %2B01:00)',
  );
}
