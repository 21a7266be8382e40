import { test } from 'node:test';
import { image } from '../observe/testing/healthy.ts';
import { findInvalidSettings, findSuspectSettings } from './invalid-settings.ts';
import { assertCases, combine, crashing } from './testing/scene.ts';

const error = 'unknown setting';
const rejected = { rollout: {}, observed: { settingsError: error } };

test('settings are suspect until members have run with them', () => {
  assertCases(findSuspectSettings, rejected, {
    untried: [error],
    'a healthy member has them': [null, { pod: { templateHash: 'now' } }],
    'a crashing member has them': [error, crashing, { pod: { templateHash: 'now' } }],
    'the template is proven': [null, { set: { proven: { hash: 'now', format: 1 } } }],
    'the StatefulSet is missing': [error, { observed: { sets: { Voters: null, Readers: null } } }],
  });
});

test("settings are invalid only for an image of the operator's version, or one that has rejected them", () => {
  const mirror = 'mirror/quorate';
  const failedTemplate = { hash: 'now', reason: 'InvalidSettings', message: error };
  assertCases(findInvalidSettings, combine(rejected, { status: { image: mirror } }), {
    "the operator's image": [error, { status: { image } }],
    'an unknown version': [null, { spec: { image: mirror } }],
    'declared as the same version': [error, { spec: { image: mirror, version: '1.0.0' } }],
    'the declaration is for the next image': [null, { spec: { image: 'next', version: '1.0.0' } }],
    'has run as the same version': [error, { status: { lastGoodImage: mirror, currentVersion: '1.0.0' } }],
    'has run as another version': [null, { status: { lastGoodImage: mirror, currentVersion: '0.14.0' } }],
    'rejected before': [error, { status: { failedTemplate } }],
    'another template was rejected': [null, { status: { failedTemplate: { ...failedTemplate, hash: 'earlier' } } }],
    'failed for another reason': [null, { status: { failedTemplate: { ...failedTemplate, reason: 'NotReady' } } }],
  });
});
