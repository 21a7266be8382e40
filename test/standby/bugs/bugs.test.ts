// @test {"releaseOnly": true}

import { test } from 'node:test';
import { assertFound } from '../../simulation/bugs/assert-found.ts';
import { bugs } from './table.ts';

for (const bug of bugs) test(`the simulation finds replication that ${bug.name}`, () => assertFound('Standby', bug));
