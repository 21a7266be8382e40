/** The console's entry point: tabs for the keys, the live status of all members, and this member's load. */

import { allowStaleReads, areReadsStale } from './api/keys-api.js';
import { enforcePermissions } from './api/permissions.js';
import { Connection } from './cluster/connection.js';
import { EventList } from './cluster/event-list.js';
import { healthOf } from './cluster/health.js';
import { Logs } from './cluster/logs.js';
import { forget, ownStatusOf } from './cluster/members.js';
import { OtherConsoles } from './cluster/other-consoles.js';
import { Ring } from './cluster/ring.js';
import { summarize } from './cluster/summary.js';
import { Tiles } from './cluster/tiles.js';
import { KeyList } from './keys/key-list.js';
import { Load } from './load/load.js';
import { LogIn } from './login/login.js';
import { ignoreUnaimedClicks } from './page/aim.js';
import { ignoreKeyRepeats } from './page/confirmation.js';
import { byId } from './page/dom.js';
import { clusterHash, loadHash } from './page/location.js';
import { trackPresses } from './page/redraw.js';
import { offerThemes } from './page/theme.js';

const metricsIntervalMs = 2000;

const ring = new Ring(byId('ring'));
const logs = new Logs();
const events = new EventList();
const tiles = new Tiles();
const otherConsoles = new OtherConsoles();
/** @type {import('./cluster/members.js').ClusterView | null} */
let view = null;
/** @type {number | undefined} */
let storeRevision;
/** The revision of the users and roles, or `denied` while the member requires a login. @type {number | 'denied' | undefined} */
let access;

offerThemes();
trackPresses();
ignoreKeyRepeats();
ignoreUnaimedClicks();
showTab();
addEventListener('hashchange', showTab);
const logIn = new LogIn();
const keys = new KeyList(
  () => storeRevision,
  () => logIn.ask(),
);
const load = new Load((isOffered) => logIn.offer(isOffered));
new Connection({
  view: (next) => {
    events.addView(view, next);
    view = next;
    show(next);
    otherConsoles.show(next, { isLost: false });
    load.nameMember(next);
    enforcePermissions(ownStatusOf(next)?.auth_enabled !== false);
    followAccess(ownStatusOf(next)?.auth_revision ?? access);
    // Without authentication, an edit would wait forever for its user's next login.
    if (ownStatusOf(next)?.auth_enabled === false) keys.resumeEdit();
    const { isStale } = healthOf(next);
    if (isStale === areReadsStale()) return;
    allowStaleReads(isStale);
    keys.reload();
  },
  event: (event) => events.addEvent(event),
  needsLogin: () => {
    logIn.ask();
    followAccess('denied');
  },
  lost: () => {
    if (view === null) return;
    show(forget(view));
    otherConsoles.show(view, { isLost: true });
  },
});
refreshTiles();
setInterval(refreshTiles, metricsIntervalMs);

function show(/** @type {import('./cluster/members.js').ClusterView} */ shown) {
  const status = ownStatusOf(shown);
  storeRevision = status?.revision;
  logIn.showStatus(status);
  ring.show(shown);
  logs.show(shown);
  summarize(shown);
}

function followAccess(/** @type {typeof access} */ next) {
  const hasChanged = access !== undefined && next !== access;
  access = next;
  if (hasChanged) for (const tab of [keys, load]) tab.readAgain();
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
