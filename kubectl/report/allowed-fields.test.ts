import assert from 'node:assert/strict';
import test from 'node:test';
import { allowedFields } from './allowed-fields.ts';

test('a report includes maintenance windows and backup settings, but no free-form user input', () => {
  const reported = {
    maintenance: { windows: [{ start: '0 2 * * 6', durationMinutes: 60 }] },
    backup: { schedule: '0 * * * *' },
    authentication: 'Required',
  };
  const spec = { ...reported, podTemplate: { env: 'secret' }, services: { client: 'secret' }, unheardOf: 'secret' };
  assert.deepEqual(
    allowedFields('RaftCluster', { spec }, (text) => text),
    { kind: 'RaftCluster', spec: reported },
  );
});

test('the saved pod template is omitted, because it contains environment variables', () => {
  const set = { metadata: { annotations: { 'quorate.dev/proven-template': 'password' } } };
  assert.doesNotMatch(JSON.stringify(allowedFields('StatefulSet', set, (text) => text)), /password/);
});
