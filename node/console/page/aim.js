/**
 * A click applies only to what was under the pointer when the user aimed. A button that writes or discards something
 * declares this with `offer`. If it then appears, moves or changes its effect under a resting pointer, it ignores clicks
 * until the user aims again. It also ignores the second click of a double-click.
 */
import { byId } from './dom.js';

/** A pointer that stays within this distance is resting. */
const restPixels = 12;

/** @typedef {{ effect: unknown }} Offer compared by identity */

/** @type {WeakMap<Element, Offer>} */
const offers = new WeakMap();
/** Where the user last moved the pointer, and what was there. @type {{ x: number, y: number, offer: Offer | null } | null} */
let aim = null;

/**
 * @template {Element} E
 * @param {E} button @param {unknown} effect identifies what a click does, if that can change
 */
export function offer(button, effect = null) {
  if (offers.get(button)?.effect !== effect) offers.set(button, { effect });
  return button;
}

/** Call this once, at startup. */
export function ignoreUnaimedClicks() {
  const hint = byId('unaimed');
  const setAim = (/** @type {typeof aim} */ next) => {
    aim = next;
    hint.togglePopover(false);
  };
  const follow = (/** @type {PointerEvent} */ { x, y }) => {
    const isResting = aim !== null && Math.hypot(x - aim.x, y - aim.y) < restPixels;
    if (aim !== null && isResting && offerAt(aim) !== aim.offer) return;
    setAim({ x, y, offer: offerAt({ x, y }) });
  };
  const filter = (/** @type {MouseEvent} */ event) => {
    const clicked = offerOf(event.target);
    // The keyboard presses only the button that has the focus.
    if (clicked === null || event.detail === 0) return;
    const isAimed = aim === null || aim.offer === clicked;
    if (isAimed && event.detail === 1) return;
    event.preventDefault();
    event.stopPropagation();
    hint.togglePopover(!isAimed);
  };
  addEventListener('pointermove', follow, { capture: true });
  addEventListener('pointerdown', follow, { capture: true });
  // Scrolling with a wheel or a finger is a way to aim.
  for (const type of ['wheel', 'pointercancel']) addEventListener(type, () => setAim(null), { passive: true });
  addEventListener('click', filter, { capture: true });
}

/** @param {{ x: number, y: number }} point */
function offerAt({ x, y }) {
  return offerOf(document.elementFromPoint(x, y));
}

/** @param {EventTarget | null} target */
function offerOf(target) {
  const button = target instanceof Element ? target.closest('button') : null;
  return (button && offers.get(button)) ?? null;
}
