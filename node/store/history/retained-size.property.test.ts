import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../test/fast-check.ts';
import { keyCommands } from '../testing/arbitraries.ts';
import { Model } from '../testing/model.ts';
import { entry, STORE_OPTIONS, StoreUnderTest } from '../testing/store-under-test.ts';
import { EMPTY_STORE_BYTES, RECORD_BYTES } from './retained-size.ts';

const options = { ...STORE_OPTIONS, maxHeldEvents: 2, tracksSize: true };
const steps = fc.oneof({ weight: 6, arbitrary: keyCommands }, fc.constantFrom('Restart' as const, 'Work' as const));

test('the size is that of the uncompacted versions and leases, wherever restarts and background steps fall', () =>
  fc.assert(
    fc.asyncProperty(fc.array(steps, { maxLength: 60, size: 'max' }), async (script) => {
      const subject = await StoreUnderTest.create(options);
      const model = new Model();
      for (const step of script) {
        if (step === 'Restart') await subject.reopen(options);
        else if (step === 'Work') await subject.store.compactStep(2);
        else {
          model.apply(entry(subject.store.appliedIndex + 1, step));
          await subject.apply(step);
        }
      }
      await subject.store.settle();
      await subject.compactFully();
      const later = [...model.events].flatMap(([revision, events]) =>
        revision > model.compactedRevision ? events : [],
      );
      const versions = [
        ...(model.states.get(model.compactedRevision)?.values() ?? []),
        ...later.filter(({ kind }) => kind === 'Put').map(({ item }) => item),
      ];
      let expected = EMPTY_STORE_BYTES + RECORD_BYTES * model.leases.size;
      for (const { key, value } of versions) expected += RECORD_BYTES + key.length + value.length;
      assert.equal(subject.store.retainedBytes, expected);
    }),
  ));
