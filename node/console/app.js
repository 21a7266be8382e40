/** The console's entry point: tabs for the keys, the live status of all members, and this member's load. */
import { Connection } from './connection.js';
import { byId } from './dom.js';
import { EventList } from './event-list.js';
import { healthOf } from './health.js';
import { KeyList } from './key-list.js';
import { allowStaleReads, areReadsStale } from './keys-api.js';
import { Load } from './load.js';
import { clusterHash, loadHash } from './location.js';
import { Logs } from './logs.js';
import { forget } from './members.js';
import { OtherConsoles } from './other-consoles.js';
import { Ring } from './ring.js';
import { summarize } from './summary.js';
import { offerThemes } from './theme.js';
import { Tiles } from './tiles.js';

const metricsIntervalMs = 2000;

const ring = new Ring(byId('ring'));
const logs = new Logs();
const events = new EventList();
const tiles = new Tiles();
const otherConsoles = new OtherConsoles();
/** @type {import('./members.js').ClusterView | null} */
let view = null;
/** @type {number | undefined} */
let storeRevision;

offerThemes();
showTab();
addEventListener('hashchange', showTab);
const keys = new KeyList(() => storeRevision);
new Load();
new Connection({
  view: (next) => {
    events.addView(view, next);
    view = next;
    show(next);
    otherConsoles.hide();
    const { isStale } = healthOf(next);
    if (isStale === areReadsStale()) return;
    allowStaleReads(isStale);
    keys.reload();
  },
  event: (event) => events.addEvent(event, view),
  lost: () => {
    if (view === null) return;
    show(forget(view));
    otherConsoles.show(view);
  },
});
refreshTiles();
setInterval(refreshTiles, metricsIntervalMs);

function show(/** @type {import('./members.js').ClusterView} */ shown) {
  storeRevision = shown.members.find((member) => member.is_self)?.status?.revision;
  ring.show(shown);
  logs.show(shown);
  summarize(shown);
}

function showTab() {
  const current = [clusterHash, loadHash].includes(location.hash) ? location.hash.slice(1) : 'keys';
  for (const tab of ['keys', 'cluster', 'load']) {
    byId(`${tab}-panel`).hidden = tab !== current;
    byId(`${tab}-tab`).setAttribute('aria-current', String(tab === current));
  }
}

function refreshTiles() {
  // Ignore failures. The header already shows when the connection is lost.
  if (document.visibilityState === 'visible' && !byId('cluster-panel').hidden) tiles.refresh().catch(() => undefined);
}
