/** Links to the same page on the other members, for when this page's member is down. */
import { byId, element } from '../page/dom.js';

export class OtherConsoles {
  #bar = byId('other-consoles');

  constructor() {
    addEventListener('hashchange', () => {
      for (const link of this.#bar.querySelectorAll('a')) link.hash = location.hash;
    });
  }

  /** @param {import('./members.js').ClusterView} view the last view that arrived */
  show({ members }) {
    const links = members
      .filter(({ is_self, client_url = '' }) => !is_self && /^https?:\/\//.test(client_url))
      .map(({ name, client_url }) => element('a', { href: `${client_url}/ui${location.hash}` }, name));
    this.#bar.replaceChildren('Open the console on another member:', ...links);
    this.#bar.hidden = links.length === 0;
  }

  hide() {
    this.#bar.hidden = true;
  }
}
