/** Shows a few of the serving member's metrics, from `/metrics`. */

import { byId, element } from '../page/dom.js';
import { redraw } from '../page/redraw.js';
import { bytes, count } from '../text/numbers.js';

/** Streams, which last as long as their clients want, and the requests of monitoring, including this console's. */
const notRequests =
  /^\w+\{.*(route="\/(metrics|livez|readyz|v1\/(status|events|top|watch|log))|\/(Watch|LeaseKeepAlive|Observe))".*$/gm;

export class Tiles {
  #list = byId('metric-tiles');
  /** @type {{ atMs: number, samples: Map<string, number> } | null} */
  #before = null;

  async refresh() {
    const response = await fetch('metrics', { signal: AbortSignal.timeout(5000) });
    if (!response.ok) return;
    const now = { atMs: performance.now(), samples: sumByName((await response.text()).replace(notRequests, '')) };
    const tiles = tilesOf(now, this.#before);
    this.#before = now;
    redraw(
      this.#list,
      tiles.map(([name, value]) => element('div', {}, element('dt', {}, name), element('dd', {}, value))),
    );
  }
}

/**
 * Sums all series of each metric name.
 * @returns {Map<string, number>}
 */
export function sumByName(/** @type {string} */ exposition) {
  const sums = new Map();
  for (const line of exposition.split('\n')) {
    const match = /^([a-z_:][\w:]*)(?:\{.*\})? (\S+)/i.exec(line);
    if (match === null) continue;
    const [, name = '', value] = match;
    sums.set(name, (sums.get(name) ?? 0) + Number(value));
  }
  return sums;
}

/** @typedef {{ atMs: number, samples: Map<string, number> }} Scrape */

/** @returns {[string, string][]} */
function tilesOf(/** @type {Scrape} */ now, /** @type {Scrape | null} */ before) {
  const sample = (/** @type {string} */ name) => now.samples.get(name);
  /** The increase of the sum of these metrics since the previous scrape. */
  const change = (/** @type {string[]} */ names, /** @type {string} */ suffix) =>
    names.reduce((sum, name) => sum + (sample(name + suffix) ?? 0) - (before?.samples.get(name + suffix) ?? 0), 0);
  const mean = (/** @type {string[]} */ ...names) => {
    const events = change(names, '_count');
    return before === null || events <= 0 ? '–' : `${((change(names, '_sum') / events) * 1000).toFixed(2)} ms`;
  };
  const requests = ['quorate_http_request_seconds', 'quorate_grpc_request_seconds'];
  const perSecond = before === null ? -1 : (change(requests, '_count') * 1000) / (now.atMs - before.atMs);
  const lag = sample('quorate_event_loop_delay_max_seconds');
  return [
    // The counters fall when the member restarts.
    ['requests/s', perSecond < 0 ? '–' : count(Math.round(perSecond))],
    ['mean request latency', mean(...requests)],
    ['mean log write latency', mean('quorate_log_append_seconds')],
    ['mean commit latency', mean('quorate_quorum_seconds')],
    ['longest event loop stall', lag === undefined ? '–' : `${(lag * 1000).toFixed(1)} ms`],
    ['memory', bytes(sample('process_resident_memory_bytes'))],
  ];
}
