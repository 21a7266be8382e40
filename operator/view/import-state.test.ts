import { test } from 'node:test';
import { emptyInstanceOf } from '../observe/testing/healthy.ts';
import { importState } from './import-state.ts';
import { assertCases, combine, down, podless } from './testing/scene.ts';

test('the state of an import names the field to check', () => {
  const exited = combine(down, { pod: { exitMessage: 'no WAL' } });
  assertCases(
    (_, instance) => importState(instance),
    {},
    {
      empty: ['db-2 found no etcd data: check spec.bootstrap.etcd.dataDirectory', { instance: emptyInstanceOf(2) }],
      opening: [
        'db-2 is importing or waiting for other members: see its log',
        { instance: { report: { kind: 'Unreachable', error: '', isOpening: true } } },
      ],
      exited: ['db-2 exited (check spec.bootstrap.etcd.dataDirectory): no WAL', exited],
      denied: ['db-2 exited (check spec.podSecurityContext): no WAL', exited, { pod: { lacksFileAccess: true } }],
      silent: ['db-2 is not responding yet', down],
      missing: ['pod db-2 does not exist yet (if this persists, check the events of StatefulSet db)', podless],
    },
  );
});
