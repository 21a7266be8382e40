/** The tables of the load tab. */
import { element } from '../page/dom.js';
import { bytes, count } from '../text/numbers.js';

const loadHeaders = ['requests/s', 'rows/s', 'in/s', 'out/s'];

export function loadTables(
  /** @type {import('../../../client/api/load.ts').ApiTop} */ top,
  /** @type {(address: string) => Node} */ disconnectButton,
) {
  const perSecond = (/** @type {number} */ total) => Math.ceil(total / top.seconds);
  const rates = (/** @type {import('../../../client/api/load.ts').ApiLoad} */ load) => [
    count(perSecond(load.requests)),
    count(perSecond(load.rows_scanned)),
    bytes(perSecond(load.request_bytes)),
    bytes(perSecond(load.response_bytes)),
  ];
  return [
    table(
      'Limits',
      ['limit', 'last refused', 'remedy'],
      ['used', 'capacity', 'refusals'],
      top.limits.flatMap(limitRow),
    ),
    table(
      'Hosts',
      ['host'],
      ['connections', 'memory', ...loadHeaders, 'action'],
      top.hosts.map((one) => [
        one.host,
        count(one.connections),
        bytes(one.memory_bytes),
        ...rates(one),
        disconnectButton(one.host),
      ]),
    ),
    table(
      'Clients',
      ['client', 'user'],
      ['open requests', 'memory', ...loadHeaders, 'action'],
      top.clients.map((one) => [
        one.client,
        one.user,
        count(one.open_requests),
        bytes(one.memory_bytes),
        ...rates(one),
        disconnectButton(one.client),
      ]),
    ),
    table(
      'Key prefixes',
      ['prefix'],
      loadHeaders,
      top.prefixes.map((one) => [one.prefix, ...rates(one)]),
    ),
    table(
      'Running requests',
      ['method', 'range', 'client', 'user'],
      ['age', 'queued', 'rows'],
      top.running_requests.map((one) => [
        one.method,
        rangeOf(one),
        one.client,
        one.user,
        `${count(one.duration_ms)} ms`,
        `${count(one.queued_ms)} ms`,
        count(one.rows_scanned),
      ]),
    ),
    table(
      'Lagging watches',
      ['range', 'client', 'user'],
      ['revisions behind', 'action'],
      top.lagging_watches.map((one) => [
        rangeOf(one),
        one.client,
        one.user,
        count(one.revisions_behind),
        disconnectButton(one.client),
      ]),
    ),
  ];
}

/**
 * Like `quorate top`, omits a limit that is below a tenth of its capacity and has refused nothing.
 * @param {import('../../../client/api/load.ts').ApiLimitUsage} limit
 */
function limitRow({ name, unit, used, capacity, refusals, last_refused_client, remedy }) {
  if (refusals === 0 && (used ?? 0) < (capacity ?? 1) / 10) return [];
  const amounts = [used, capacity].map((amount) => (unit === 'bytes' ? bytes : count)(amount ?? undefined));
  return [[name, last_refused_client, refusals === 0 ? null : remedy, ...amounts, count(refusals)]];
}

function table(
  /** @type {string} */ title,
  /** @type {string[]} */ textHeaders,
  /** @type {string[]} */ numberHeaders,
  /** @type {(Node | string | null)[][]} */ rows,
) {
  const headers = [...textHeaders, ...numberHeaders];
  const row = (/** @type {'th' | 'td'} */ name, /** @type {(Node | string | null)[]} */ cells) =>
    element(
      'tr',
      // A row's first cells identify it when the ranking changes.
      { 'data-key': JSON.stringify(cells.slice(0, textHeaders.length)) },
      ...cells.map((cell, at) =>
        element(
          name,
          { class: at < textHeaders.length ? '' : 'number', 'data-header': headers[at] ?? '' },
          cell ?? '–',
        ),
      ),
    );
  const head = element('thead', {}, row('th', headers));
  const body = element('tbody', {}, ...rows.map((cells) => row('td', cells)));
  const content =
    rows.length === 0
      ? element('div', { class: 'note' }, 'none')
      : element('div', { class: 'scroll' }, element('table', {}, head, body));
  return element('section', { 'aria-label': title }, element('h2', {}, title), content);
}

function rangeOf(/** @type {import('../../../client/api/load.ts').ApiShownRange} */ { key, range_end: end }) {
  return end === null ? key : `[${key}, ${end})`;
}
