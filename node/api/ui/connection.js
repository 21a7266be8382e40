/**
 * Receives the stream of events and cluster views (periodic reports of all members' statuses), and shows the connection
 * status. It shows "live" only while views arrive, because a connection to a hung member stays open.
 */
import { byId, setText } from './dom.js';

const reconnectMs = 1000;
/** Views arrive several times per second. A member that is silent for this long is hung or unreachable. */
const mostSilenceMs = 3000;

/** @typedef {import('./members.js').ClusterView} ClusterView */
/** @typedef {import('../../../client/types.ts').ApiMemberEvent} MemberEvent */
/**
 * @typedef {object} Listener
 * @property {(view: ClusterView) => void} view
 * @property {(event: MemberEvent) => void} event
 * @property {() => void} lost called once when the member stops responding
 */

export class Connection {
  #listener;
  #note = byId('connection');
  #heardAtMs = performance.now();
  #isLive = false;

  constructor(/** @type {Listener} */ listener) {
    this.#listener = listener;
    this.#connect();
    setInterval(() => {
      const isSilent = performance.now() - this.#heardAtMs > mostSilenceMs;
      if (this.#isLive && isSilent) this.#lose(`${location.host} is not responding`);
    }, 500);
  }

  #connect() {
    const source = new EventSource('v1/events');
    source.addEventListener('cluster', ({ data }) => {
      this.#heardAtMs = performance.now();
      this.#isLive = true;
      this.#note.classList.add('live');
      setText(this.#note, 'live');
      this.#listener.view(JSON.parse(data));
    });
    source.addEventListener('member', ({ data }) => this.#listener.event(JSON.parse(data)));
    source.addEventListener('error', () => {
      this.#lose(`lost the connection to ${location.host}, reconnecting`);
      // Browsers reconnect after a broken connection, but not after an error response such as a proxy's 503.
      if (source.readyState === EventSource.CLOSED) setTimeout(() => this.#connect(), reconnectMs);
    });
  }

  #lose(/** @type {string} */ why) {
    this.#note.classList.remove('live');
    setText(this.#note, why);
    if (this.#isLive) this.#listener.lost();
    this.#isLive = false;
  }
}
