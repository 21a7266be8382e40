/** Links to the same page on the other members: when this page's member is down, and on the tab with its own load. */
import { byId, element } from '../page/dom.js';
import { loadHash } from '../page/location.js';
import { redraw } from '../page/redraw.js';

export class OtherConsoles {
  #bar = byId('other-consoles');
  /** @type {import('./members.js').MemberView[]} */
  #members = [];
  #isLost = false;

  constructor() {
    addEventListener('hashchange', () => this.#draw());
  }

  /** @param {import('./members.js').ClusterView} view the last view that arrived @param {{ isLost: boolean }} state */
  show({ members }, { isLost }) {
    this.#members = members;
    this.#isLost = isLost;
    this.#draw();
  }

  #draw() {
    const links = this.#members
      .filter(({ is_self, client_url = '' }) => !is_self && /^https?:\/\//.test(client_url))
      .map(({ name, client_url }) => element('a', { href: `${client_url}/ui${location.hash}` }, name));
    const isLoadTab = location.hash === loadHash;
    const label = isLoadTab ? 'Show the load of another member:' : 'Open the console on another member:';
    this.#bar.hidden = links.length === 0 || !(this.#isLost || isLoadTab);
    redraw(this.#bar, this.#bar.hidden ? [] : [element('span', {}, label), ...links]);
  }
}
