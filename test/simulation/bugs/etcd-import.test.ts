/** Shows that the simulation of the import from etcd notices when one of the election's rules is missing. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Effect, nextStep, type Participant, type Step } from '../../../node/migration/import/election.ts';
import { type Decide, simulateImport } from '../etcd-import/simulate-import.ts';

const UNSAFE = /write was lost|two members imported/;
const RELEASE: Step = { kind: 'Act', effects: [{ kind: 'Unfence' }, { kind: 'SaveVote', vote: null }] };

function misreading(change: (member: Participant) => Partial<Participant>): Decide {
  const changed = (member: Participant): Participant => ({ ...member, ...change(member) });
  return (self, peers, attempt) => nextStep(changed(self), peers.map(changed), attempt);
}

function replacing(change: (step: Step) => Step): Decide {
  return (self, peers, attempt) => change(nextStep(self, peers, attempt));
}

function beginsWith(step: Step, kind: Effect['kind']): boolean {
  return step.kind === 'Act' && step.effects[0]!.kind === kind;
}

const bugs: Readonly<Record<string, readonly [RegExp, Decide]>> = {
  'the term is ignored': [UNSAFE, misreading(({ position }) => ({ position: { ...position, term: 0 } }))],
  'the index is ignored': [UNSAFE, misreading(({ position }) => ({ position: { ...position, index: 0 } }))],
  'only the last configuration counts': [/stuck/, misreading(({ voterSets }) => ({ voterSets: voterSets.slice(-1) }))],
  'a learner counts itself': [
    UNSAFE,
    misreading(({ voterSets, etcdId }) => ({
      voterSets: voterSets.map((ids) => (ids.includes(etcdId) ? ids : [etcdId, ...ids.slice(1)])),
    })),
  ],
  'a vote counts without the fence': [UNSAFE, misreading(() => ({ isFenced: true }))],
  'attempts are not distinguished': [UNSAFE, (self, peers) => nextStep(self, peers, self.incarnation)],
  'a voter stops waiting for its candidate': [
    UNSAFE,
    replacing((step) => (step.kind === 'Wait' && step.reason === 'VotedCandidate' ? RELEASE : step)),
  ],
  'the candidate does not wait for votes': [
    UNSAFE,
    replacing((step) =>
      step.kind === 'Wait' && step.reason === 'Votes' ? { kind: 'Act', effects: [{ kind: 'Commit' }] } : step,
    ),
  ],
  'a restarted candidate continues its attempt': [
    /without converted data/,
    misreading(({ vote }) => (vote === null ? {} : { conversion: 'Done' })),
  ],
  'the fence precedes the conversion': [
    /fenced before/,
    replacing((step) =>
      beginsWith(step, 'Convert') ? { kind: 'Act', effects: [{ kind: 'Fence' }, { kind: 'Convert' }] } : step,
    ),
  ],
  'votes are never released': [
    /stuck/,
    replacing((step) => (beginsWith(step, 'Unfence') ? { kind: 'Wait', reason: 'Votes' } : step)),
  ],
};

for (const [name, [violation, decide]] of Object.entries(bugs)) {
  test(`the simulation fails if ${name}`, () => {
    assert.throws(() => {
      for (let seed = 1; seed <= 20_000; seed++) simulateImport(seed, decide);
    }, violation);
  });
}
