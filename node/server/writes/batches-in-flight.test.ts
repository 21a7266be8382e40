import assert from 'node:assert/strict';
import { test } from 'node:test';
import { batchesFor } from './batches-in-flight.ts';

const peersAt = (...roundTripsMs: (number | null)[]) => roundTripsMs.map((leastRoundTripMs) => ({ leastRoundTripMs }));

test('a longer round trip to the nearest majority allows more batches in flight', () => {
  assert.equal(batchesFor([]), 2);
  assert.equal(batchesFor(peersAt(0.1, 0.2)), 2);
  assert.equal(batchesFor(peersAt(50, 50)), 10);
  assert.equal(batchesFor(peersAt(50, 0.2)), 2);
  assert.equal(batchesFor(peersAt(1, 30, 30, 90)), 6);
  assert.equal(batchesFor(peersAt(3000)), 16);
});

test('members with an unknown round-trip time count as near', () => {
  assert.equal(batchesFor(peersAt(null, null)), 2);
  assert.equal(batchesFor(peersAt(null, 50)), 10);
});
