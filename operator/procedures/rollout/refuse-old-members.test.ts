import { test } from 'node:test';
import { OLDEST_PEER_RELEASE } from '../../../node/formats/peer-releases.ts';
import { emptyInstanceOf, votersSet } from '../../observe/testing/healthy.ts';
import { refuseOldMembers } from './refuse-old-members.ts';
import { check, down, pod, reporting } from './testing/situation.ts';

const requirement = `but this operator requires ${OLDEST_PEER_RELEASE} or later`;
const refusal = (subject: string) =>
  `${subject}, ${requirement}: upgrade the cluster with operator ${OLDEST_PEER_RELEASE} first, ` +
  'or set spec.replicas to 0, wait until the pods are gone, and raise it again with a newer image';

test('an old member stops the operator, unless it can return to a proven template', () => {
  const old = reporting(2, { version: '0.5.0' });
  const mistaken = { 2: { ...old, pod: pod(2, 'now', 60) } };
  check(refuseOldMembers, {}, [
    [{ instances: { 2: old } }, refusal('db-2 runs version 0.5.0')],
    [
      { instances: { 1: reporting(1, { version: '0.6.0' }), 2: old } },
      refusal('db-1 and db-2 run version 0.6.0 and 0.5.0'),
    ],
    [{ instances: mistaken }, null],
    [
      { instances: mistaken, observed: { sets: { Voters: votersSet, Readers: null } } },
      refusal('db-2 runs version 0.5.0'),
    ],
  ]);
});

test("a pod's last known version counts only while no member responds", () => {
  const members = ['1.0.0', '0.5.0', '1.0.0'].map((version, ordinal) => ({
    name: `db-${ordinal}`,
    role: 'Follower' as const,
    ready: false,
    version,
  }));
  const instances = [0, 1, 2].map((ordinal) => down(ordinal, 'old', 60));
  check(refuseOldMembers, { instances, status: { members }, observed: { configuration: null } }, [
    [{}, refusal('db-1 runs version 0.5.0')],
    [{ instances: instances.with(0, {}) }, null],
    [{ instances: instances.with(1, { pod: null, report: null }) }, null],
    [{ status: { members: members.slice(0, 1) } }, null],
  ]);
});

test('before the bootstrap, old pods get a newer image', () => {
  const old = (hash: string) => [
    {
      ...emptyInstanceOf(0),
      pod: pod(0, hash, 60, { isReady: false }),
      ...reporting(0, { version: '0.5.0', state: 'Parked', reason: 'NoData' }),
    },
  ];
  const observed = { configuration: null, sets: { Voters: { ...votersSet, replicas: 1 }, Readers: null } };
  check(refuseOldMembers, { voters: 1, instances: old('now'), status: { hasFormed: false }, observed }, [
    [{}, `db-0 runs version 0.5.0, ${requirement}: set spec.image to a newer image`],
    [{ spec: { image: 'newer' } }, 'ImageChosen: Selected image newer for the members: spec.image has changed'],
    [{ instances: old('old') }, 'DeletePod db-0: the pod is outdated and its member is not participating'],
  ]);
});
