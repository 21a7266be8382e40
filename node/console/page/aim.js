/**
 * A click applies only to what was under the pointer when the user aimed. A button that writes or discards something
 * declares this with `offer`. If it then appears, moves or changes its effect under a resting pointer, it ignores clicks
 * until the user aims again. It also ignores the second click of a double-click.
 */
import { byId, setText } from './dom.js';

/** A pointer that stays within this distance is resting. */
const restPixels = { mouse: 12, finger: 32 };
/** A finger cannot hover, so it aims again by pausing for this long after an ignored tap. */
const fingerPauseMs = 2000;
const hints = {
  mouse: 'Click ignored: this button appeared under the pointer. Move the pointer, and click again.',
  finger: 'Tap ignored: this button has just appeared. Tap again when this message disappears.',
};

/** @typedef {{ effect: unknown, serial: number }} Offer compared by identity */
/**
 * Where the user last moved or scrolled, and which offers the user could mean there.
 * @typedef {{ x: number, y: number, device: keyof typeof hints, covers: (offer: Offer | null) => boolean }} Aim
 */

/** @type {WeakMap<Element, Offer>} */
const offers = new WeakMap();
let offerCount = 0;
/** @type {Aim | null} */
let aim = null;

/**
 * @template {Element} E
 * @param {E} button @param {unknown} effect identifies what a click does, if that can change
 */
export function offer(button, effect = null) {
  if (offers.get(button)?.effect !== effect) offers.set(button, { effect, serial: ++offerCount });
  return button;
}

/** Call this once, at startup. */
export function ignoreUnaimedClicks() {
  const hint = byId('unaimed');
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let pauseTimer;
  const setAim = (/** @type {Aim | null} */ next) => {
    aim = next;
    clearTimeout(pauseTimer);
    hint.togglePopover(false);
  };
  const follow = (/** @type {PointerEvent} */ { x, y, target, pointerType }) => {
    const device = pointerType === 'touch' ? 'finger' : 'mouse';
    const isResting = aim !== null && Math.hypot(x - aim.x, y - aim.y) < restPixels[device];
    if (aim !== null && isResting && !aim.covers(offerAt(aim))) return;
    // The target can lie beside the point, because a browser corrects a tap that narrowly misses a button.
    const seen = offerOf(target);
    setAim({ x, y, device, covers: (one) => one === seen });
  };
  // A wheel can bring any present button under the pointer.
  const followWheel = (/** @type {WheelEvent} */ { x, y }) => {
    const lastSerial = offerCount;
    setAim({ x, y, device: 'mouse', covers: (one) => one === null || one.serial <= lastSerial });
  };
  const explain = (/** @type {Aim} */ { device }) => {
    setText(hint, hints[device]);
    hint.togglePopover(true);
    clearTimeout(pauseTimer);
    if (device === 'finger') pauseTimer = setTimeout(() => setAim(null), fingerPauseMs);
  };
  const filter = (/** @type {MouseEvent} */ event) => {
    const clicked = offerOf(event.target);
    // The keyboard presses only the button that has the focus.
    if (clicked === null || event.detail === 0) return;
    if (aim !== null && !aim.covers(clicked)) explain(aim);
    else if (event.detail === 1) return;
    event.preventDefault();
    event.stopPropagation();
  };
  addEventListener('pointermove', follow, { capture: true });
  addEventListener('pointerdown', follow, { capture: true });
  addEventListener('wheel', followWheel, { passive: true });
  // A finger has begun to scroll.
  addEventListener('pointercancel', () => setAim(null));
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
