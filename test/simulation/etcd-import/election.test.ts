// @test {"suite": "core"}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nextStep } from '../../../node/migration/import/election.ts';
import { simulateImport } from './simulate-import.ts';

const SEEDS = Number(process.env['IMPORT_SEEDS'] ?? 500);

test('exactly one member imports, with every acknowledged write, despite crashes and restarts of etcd', () => {
  for (let seed = 1; seed <= SEEDS; seed++) assert.doesNotThrow(() => simulateImport(seed, nextStep), `seed ${seed}`);
});
