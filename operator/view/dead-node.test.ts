import { test } from 'node:test';
import { configurationOf, memberOf, peerOf, podOf } from '../observe/testing/healthy.ts';
import { hadQuorumDuringDelay, isLossConfirmed, isOnDeadNode, trackNoContact } from './dead-node.ts';
import {
  assertCases,
  combine,
  down,
  lostNode,
  noQuorum,
  podless,
  secondsAgo,
  timeAgo,
  unschedulable,
  withVoters,
} from './testing/scene.ts';

const healing = { spec: { healing: { deadNodeAfterSeconds: 1800 } } };
const dead = combine(down, healing, { pod: { node: lostNode }, peer: { last_contact_ms: null } });
const withoutDelay = { spec: { healing: {} } };
const unscheduled = (host = lostNode) =>
  combine(unschedulable, { volume: { disk: { kind: 'InNode', node: host.name, isNodeGone: false, host } } });
const timedFor = (seconds: number, term = 3) =>
  combine({
    status: {
      members: [
        { name: 'db-1', role: 'Follower', ready: true },
        { name: 'db-2', role: 'Follower', ready: false, noContact: { term, since: timeAgo(seconds) } },
      ],
    },
  });

test('a node is dead once the pod or its local disk has spent the whole delay on it', () => {
  const newPod = { pod: { createdMs: secondsAgo(1799) } };
  assertCases(isOnDeadNode, dead, {
    'unready for the delay': [true, { pod: { node: { ...lostNode, unreadySinceMs: secondsAgo(1800) } } }],
    'unready for less': [false, { pod: { node: { ...lostNode, unreadySinceMs: secondsAgo(1799) } } }],
    'the pod arrived later': [false, newPod],
    "the member's disk was there before": [true, unscheduled(), newPod],
    "the disk is no member's": [false, unscheduled(), newPod, withVoters(0, 1)],
    'the node is ready': [false, { pod: { node: podOf(2).node } }],
    'no node is known': [false, unschedulable],
    'the pod is missing': [false, unscheduled(), podless],
    'the delay is not set': [false, withoutDelay],
  });
});

test('the delay counts only while the other voters could form a quorum throughout it', () => {
  const members = [memberOf(0), memberOf(1, { role: 'Learner' }), memberOf(2)];
  assertCases(hadQuorumDuringDelay, healing, {
    'the other voter has run for the delay': [true, { otherPod: { createdMs: secondsAgo(1800) } }],
    'it has run for less': [false, { otherPod: { createdMs: secondsAgo(1799) } }],
    'it is unhealthy': [false, { otherReport: null }],
    'it is a learner': [false, { observed: { configuration: { ...configurationOf(0), members } } }],
    'it is not in the configuration': [false, withVoters(0, 2)],
  });
});

test("the leader's lack of contact with a member on an unready node is timed for each term", () => {
  const started = { term: 3, since: timeAgo(0) };
  const kept = { term: 3, since: timeAgo(100) };
  assertCases(trackNoContact, dead, {
    'first seen': [started],
    'the same term': [kept, timedFor(100)],
    'a new term': [started, timedFor(100, 2)],
    'back in contact': [undefined, timedFor(100), { peer: { last_contact_ms: 10 } }],
    'unknown to the leader': [undefined, { leader: { peers: [peerOf(2)] } }],
    'not in the configuration': [undefined, withVoters(0, 1)],
    'the node is ready': [undefined, { pod: { node: podOf(2).node } }],
    'no node is known': [undefined, unschedulable],
    'the node is drained': [undefined, timedFor(100), unscheduled({ ...lostNode, isCordoned: true })],
    'the node is cordoned, but has the pod': [started, { pod: { node: { ...lostNode, isCordoned: true } } }],
    'the delay is not set': [undefined, withoutDelay],
  });
});

test('a failed poll starts no timer, and keeps one only while a member follows the leader of that term', () => {
  const kept = { term: 3, since: timeAgo(100) };
  const noConfiguration = combine(noQuorum, { leader: { members: configurationOf(3).members } });
  assertCases(trackNoContact, dead, {
    'the leader is silent': [kept, timedFor(100), { leader: null }],
    'the configuration is unknown': [kept, timedFor(100), noConfiguration],
    'no timer runs': [undefined, { leader: null }],
    'the term has changed': [undefined, timedFor(100, 2), { leader: null }],
    'the term has lost its leader': [undefined, timedFor(100), { leader: null, otherReport: { leader: 0 } }],
  });
});

test('a loss is confirmed by a leader that has led for a minute, and has had no contact for the delay', () => {
  const shortDelay = { spec: { healing: { deadNodeAfterSeconds: 120 } } };
  assertCases(isLossConfirmed, combine(dead, timedFor(60)), {
    'led for 60 s': [true],
    'led for 59 s': [false, timedFor(59)],
    'silent for the delay': [true, { peer: { last_contact_ms: 1_800_000 } }],
    'silent for less': [false, { peer: { last_contact_ms: 1_799_999 } }],
    'the leader does not respond': [false, { leader: null }],
    'the member responds': [false, { report: { leader: 0 } }],
    'the member is opening its data': [
      false,
      { instance: { report: { kind: 'Unreachable', error: '', isOpening: true } } },
    ],
    'the node may be booting after a drain': [false, unscheduled(), timedFor(899)],
    'the time to boot is over': [true, unscheduled(), timedFor(900)],
    'a shorter delay is over': [true, unscheduled(), timedFor(120), shortDelay],
  });
});
