/** Sends a fifth of the extreme inputs, spread over the calls. every-input.test.ts sends all of them. */
import { testExtremeInput } from './extreme-input.ts';

testExtremeInput(5);
