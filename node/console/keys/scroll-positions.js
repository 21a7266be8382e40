/**
 * Restores a list's scroll position after Back, Forward or a visit to another tab. The browser cannot do that, because
 * the rows arrive after the navigation.
 */
export class ScrollPositions {
  /** @type {Map<string, number>} */
  #topByHash = new Map();
  /** The hash of the list whose rows are on screen. @type {string | null} */
  #shownHash = null;

  /** @param {HTMLElement} panel its links open a list at the top */
  constructor(panel) {
    history.scrollRestoration = 'manual';
    // This event precedes every hashchange, whose listeners shorten the page.
    addEventListener('popstate', () => {
      if (this.#shownHash !== null) this.#topByHash.set(this.#shownHash, scrollY);
    });
    panel.addEventListener('click', ({ target }) => {
      if (target instanceof HTMLAnchorElement) this.forget(target.hash);
    });
  }

  forget(/** @type {string} */ hash) {
    this.#topByHash.delete(hash);
  }

  leave() {
    this.#shownHash = null;
    scrollTo(0, 0);
  }

  /** Call this after drawing the rows. It scrolls once per visit, so live updates do not move the page. */
  restore(/** @type {string} */ hash) {
    if (this.#shownHash === null) scrollTo(0, this.#topByHash.get(hash) ?? 0);
    this.#shownHash = hash;
  }
}
