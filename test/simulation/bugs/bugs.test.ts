// @test {"releaseOnly": true}

import { test } from 'node:test';
import { assertFound } from './assert-found.ts';
import { bugs } from './table.ts';

for (const bug of bugs) test(`the simulation finds a member that ${bug.name}`, () => assertFound('Members', bug));
