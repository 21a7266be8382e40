import { configurationOf, memberOf } from '../../observe/testing/healthy.ts';
import { testFinder } from '../testing/rule-cases.ts';
import { scaling } from './status.ts';

const external = memberOf(7, { name: 'external', role: 'Learner' });

testFinder(scaling, {
  'a cluster of the right size is not scaling': [{ spec: { readReplicas: 1 }, learners: ['db-read-0'] }, null],
  'missing read replicas are counted': [
    { spec: { readReplicas: 2 }, learners: ['db-read-0'] },
    'False ScalingOut: 1 of 2 read replicas have joined.',
  ],
  'surplus learners are counted': [{ learners: ['db-read-0'] }, 'False ScalingIn: Scaling down from 1 to 0 learners.'],
  'a learner that the operator did not add is not counted': [
    { observed: { configuration: { ...configurationOf(3), members: [...configurationOf(3).members, external] } } },
    null,
  ],
  'the pods of removed members are named': [
    { changes: { 'db-3': {}, 'db-read-0': {} } },
    'False ScalingIn: db-3 and db-read-0 are stopping.',
  ],
  'the volume of a removed member does not prolong a scale-down': [{ changes: { 'db-3': { pod: null } } }, null],
});
