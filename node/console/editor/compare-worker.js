/** Compares values off the page's thread, so that typing stays smooth next to a large value. */
import { compareValues } from '../text/compare.js';

addEventListener('message', ({ data: { older, newer, origin } }) => postMessage(compareValues(older, newer, origin)));
