import assert from 'node:assert/strict';
import { test } from 'node:test';
import { votersSet } from '../../observe/testing/healthy.ts';
import { findPauseWarning } from './paused-rollout.ts';
import { holdingNew, type Situation, viewIn } from './testing/situation.ts';

const warningIn = (situation: Situation) => findPauseWarning(viewIn(situation));

test('a pause warns of the StatefulSet that holds the unproven template', () => {
  const Voters = { ...votersSet, templateHash: 'old', proven: { hash: 'old', format: 1 } };
  assert.equal(
    warningIn({ reader: {}, observed: { sets: { Voters, Readers: { ...Voters, ...holdingNew, replicas: 1 } } } }),
    'StatefulSet db-read holds an unproven pod template, so a member that loses its pod may not return: ' +
      'to stop the rollout safely, revert the edit and set spec.paused to false',
  );
});

test('a pause warns of nothing if the operator would not return to a proven template anyway', () => {
  const unsaved = (templateHash: string) => ({ sets: { Voters: { ...votersSet, templateHash }, Readers: null } });
  const situations: Record<string, Situation> = {
    'manual updates': { set: holdingNew, spec: { updateStrategy: { type: 'Manual' } } },
    'no proven template': { observed: unsaved('now') },
    'a proven template that is not saved yet': { observed: unsaved('old') },
    'invalid settings, and no StatefulSet for read replicas': { observed: { settingsError: 'too short' } },
  };
  for (const [name, situation] of Object.entries(situations)) assert.equal(warningIn(situation), null, name);
});
