/**
 * The stream of views and events of the cluster, and the note that says whether the member that sends it answers. It is
 * called live only while views come: a connection to a member that hangs stays open.
 */
import { byId, setText } from './dom.js';

const reconnectMs = 1000;
/** Views come several times a second. A member that is silent for this long hangs, or is cut off. */
const mostSilenceMs = 3000;

/** @typedef {import('./members.js').ClusterView} ClusterView */
/** @typedef {import('../../../client/types.ts').ApiMemberEvent} MemberEvent */
/**
 * @typedef {object} Listener
 * @property {(view: ClusterView) => void} view
 * @property {(event: MemberEvent) => void} event
 * @property {() => void} lost called once when the member has stopped to answer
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
      // A browser tries again after a broken connection, and gives up for good after an answer such as a proxy's 503.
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
