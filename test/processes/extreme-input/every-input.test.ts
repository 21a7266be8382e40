// @test {"releaseOnly": true}

import { testExtremeInput } from './extreme-input.ts';

testExtremeInput(1);
