/** Renders a link to each folder on the path to a prefix. */
import { element } from '../page/dom.js';
import { hashOf } from '../page/location.js';
import { keyText } from '../text/key-text.js';

export function drawBreadcrumbs(/** @type {string} */ current) {
  const draw = (/** @type {string} */ prefix, /** @type {string} */ name) => {
    const href = hashOf({ prefix });
    const attributes = { href, 'aria-current': String(prefix === current) };
    return element('li', {}, element('a', attributes, name));
  };
  const folders = Array.from(current.matchAll(/[^/]*\/|[^/]+/g), ({ 0: segment, index }) =>
    draw(current.slice(0, index) + segment, keyText({ key: segment })),
  );
  return [draw('', 'all keys'), ...folders];
}
