/**
 * Receives the stream of events and cluster views (periodic reports of all members' statuses), and shows the connection
 * status. It shows "live" only while views arrive, because a connection to a hung member stays open.
 *
 * A browser opens only six HTTP/1 connections to a host, so all of its tabs share one stream. The visible tab with the
 * newest stream relays it to the others, which close theirs. A tab that hears nothing opens a stream again.
 */

import { call, codeOf } from '../api/call.js';
import { session } from '../api/user.js';
import { byId, setText } from '../page/dom.js';

const reconnectMs = 1000;
/** Views arrive several times per second. A member that is silent for this long is hung or unreachable. */
const mostSilenceMs = 3000;

/**
 * @typedef {object} Listener
 * @property {(view: import('./members.js').ClusterView) => void} view
 * @property {(event: import('../../../client/api/status.ts').ApiMemberEvent) => void} event
 * @property {() => void} needsLogin
 * @property {() => void} lost called once when the member stops responding
 */

export class Connection {
  #listener;
  #note = byId('connection');
  #tabs = new BroadcastChannel(location.pathname);
  /** This tab's own stream. A newer stream has a higher ID. @type {{ id: number, end: AbortController } | null} */
  #stream = null;
  #lastMessageAtMs = 0;
  #isLive = false;

  constructor(/** @type {Listener} */ listener) {
    this.#listener = listener;
    this.#tabs.addEventListener('message', ({ data: { id, frame } }) => {
      if (document.hidden || id < (this.#stream?.id ?? 0)) return;
      this.#stream?.end.abort();
      this.#receive(frame);
    });
    // A tab that becomes visible opens a stream, which starts with the recent events.
    const restart = () => {
      this.#stream?.end.abort();
      this.#lastMessageAtMs = performance.now();
      if (!document.hidden) void this.#read();
    };
    document.addEventListener('visibilitychange', restart);
    for (const type of ['start', 'end']) session.addEventListener(type, restart);
    // The member may end a stream when the token that opened it expires.
    session.addEventListener('renew', () => {
      if (this.#isLive) restart();
    });
    restart();
    setInterval(() => {
      if (document.hidden) return;
      const silenceMs = performance.now() - this.#lastMessageAtMs;
      if (this.#stream === null && silenceMs > reconnectMs) void this.#read();
      else if (silenceMs > mostSilenceMs) this.#lose(`${location.host} is not responding`);
    }, reconnectMs);
  }

  async #read() {
    const stream = { id: Date.now() + Math.random(), end: new AbortController() };
    this.#stream = stream;
    let why = `lost the connection to ${location.host}, reconnecting`;
    try {
      // Unlike EventSource, fetch can send the user's token.
      const { body } = await call('v1/events', { signal: stream.end.signal });
      const reader = body?.pipeThrough(new TextDecoderStream()).getReader();
      let rest = '';
      for (let part = await reader?.read(); part?.done === false; part = await reader?.read()) {
        const frames = (rest + part.value).split('\n\n');
        rest = frames.pop() ?? '';
        for (const frame of frames) {
          this.#tabs.postMessage({ id: stream.id, frame });
          this.#receive(frame);
        }
      }
    } catch (error) {
      if (codeOf(error) === 'unauthenticated' && !stream.end.signal.aborted) {
        why = 'log in to see the status';
        this.#listener.needsLogin();
      }
    }
    if (!stream.end.signal.aborted) this.#lose(why);
    stream.end.abort();
    if (this.#stream === stream) this.#stream = null;
  }

  #receive(/** @type {string} */ frame) {
    const [, name, data = ''] = /^event: (\w+)\ndata: ([^\n]*)/m.exec(frame) ?? [];
    if (name === 'member') this.#listener.event(JSON.parse(data));
    if (name !== 'cluster') return;
    this.#lastMessageAtMs = performance.now();
    this.#isLive = true;
    this.#note.classList.add('live');
    setText(this.#note, 'live');
    this.#listener.view(JSON.parse(data));
  }

  #lose(/** @type {string} */ why) {
    this.#note.classList.remove('live');
    setText(this.#note, why);
    if (this.#isLive) this.#listener.lost();
    this.#isLive = false;
  }
}
