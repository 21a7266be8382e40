/** Makes a decision come true in the modelled world, all at once and without fail. */
import type { ApiMember } from '../../../client/types.ts';
import { type Consequence, consequenceOf } from '../action-effect.ts';
import type { Decision } from '../types.ts';
import { brokenBy, brokenQuorum, hasServing } from './invariants.ts';
import { CLUSTER } from './observe-world.ts';
import { clusterIdOf, directoryOf, runs, type World } from './world.ts';

/** Changes `world` as the decision would. @returns the promises that it broke */
export function enact(world: World, decision: Decision): string[] {
  const { act, shape } = decision;
  // Children are written first, as in a pass; but not before a `Record`, whose content they are made from.
  if (shape.mayApply && act?.kind !== 'Record' && act?.kind !== 'AddFinalizer') applyShape(world, decision);
  if (act === null) return [];
  const { clusterID = '' } = world.status;
  const hadQuorum = hasServing(world, clusterID);
  const problems = brokenBy(act, world);
  apply(world, consequenceOf(act, { namespace: 'n', name: CLUSTER, uid: world.uid }));
  return hadQuorum ? [...problems, ...brokenQuorum(world, clusterID, act)] : problems;
}

function applyShape(world: World, { shape }: Decision): void {
  for (const set of ['Voters', 'Readers'] as const) {
    if (world.sets[set] === null && (set === 'Voters' || shape.setReplicas.Readers > 0)) {
      world.sets[set] = { replicas: shape.setReplicas[set], start: 0 };
    }
  }
  for (const [name, role] of Object.entries(shape.roleLabels)) {
    const pod = world.pods[name];
    if (pod !== undefined) pod.role = role;
  }
}

function apply(world: World, consequence: Consequence): void {
  const raft = world.rafts[world.status.clusterID ?? ''];
  switch (consequence.kind) {
    case 'StatusWritten':
      world.status = JSON.parse(JSON.stringify({ ...world.status, ...consequence.fields })) as World['status'];
      return;
    case 'FinalizerAdded':
      world.hasFinalizer = true;
      return;
    case 'ClusterGone':
      world.isGone = true;
      return;
    case 'Formed':
      return form(world, consequence);
    case 'MembersChanged': {
      if (raft === undefined) return;
      raft.configIndex += 1;
      raft.members = [...consequence.after(raft.members, raft.nextId)];
      raft.nextId = Math.max(raft.nextId, ...raft.members.map(({ id }) => id + 1));
      raft.marks = raft.marks.filter((mark) => mark === 0 || raft.members.some(({ id }) => id === mark));
      return;
    }
    case 'Joined': {
      const { cluster_id: clusterId, member_id: id } = consequence.record;
      const directory = directoryOf(world, consequence.slot);
      if (directory !== null) directory.grant = { kind: 'Joiner', clusterId, id };
      return;
    }
    case 'LeaderChanged':
      if (raft !== undefined) raft.leader = consequence.to;
      return;
    case 'AuthenticationSet':
      if (raft !== undefined) raft.isAuthEnabled = consequence.isEnabled;
      return;
    case 'QuorumRecovered':
      return goOnAlone(world, consequence);
    case 'VolumesChanged':
      for (const name of consequence.names) {
        const volume = world.volumes[name] ?? {};
        // This world knows less of a volume than an observation does.
        const known = Object.entries(consequence.fields).filter(([field]) => field in volume);
        Object.assign(volume, Object.fromEntries(known));
      }
      return;
    case 'SetScaled': {
      const { set, replicas, start } = consequence;
      if (world.sets[set] !== null) world.sets[set] = { replicas, start };
      return;
    }
    case 'PodStopped': {
      const pod = world.pods[consequence.name];
      if (pod?.phase === 'Starting') delete world.pods[consequence.name];
      else if (pod !== undefined) pod.phase = 'Terminating';
      return;
    }
    case 'LeftServices': {
      const pod = world.pods[consequence.name];
      if (pod !== undefined) pod.hasLeft = true;
      return;
    }
    case 'Open':
      return;
  }
}

/** Tells the founders in these slots that run; the others are told by a later act, or never. */
function form(world: World, { record, members, slots }: Extract<Consequence, { kind: 'Formed' }>): void {
  for (const slot of slots) {
    const directory = directoryOf(world, slot);
    const id = members.find(({ incarnation }) => incarnation === directory?.incarnation)?.id;
    if (directory === null || id === undefined || directory.grant !== null || !runs(world, slot)) continue;
    directory.grant = { kind: 'Founder', record, id };
    directory.hasState = true;
    world.rafts[record.cluster_id] ??= {
      configIndex: 1,
      members: [...members],
      nextId: members.length + 1,
      leader: 0,
      marks: [],
    };
  }
}

function goOnAlone(world: World, { slot, clusterId }: Extract<Consequence, { kind: 'QuorumRecovered' }>): void {
  const directory = directoryOf(world, slot);
  const former = directory === null ? null : clusterIdOf(directory);
  if (directory === null || directory.grant === null || former === null || former === clusterId) return;
  const { id } = directory.grant;
  const { incarnation } = directory;
  const self: ApiMember = { id, name: slot, peer_address: `${slot}:2380`, incarnation, role: 'Voter' };
  directory.grant = { kind: 'Survivor', clusterId, id };
  const nextId = (world.rafts[former]?.nextId ?? id) + 1;
  const marks = (world.rafts[former]?.marks ?? []).filter((mark) => mark === 0 || mark === id);
  // The keys stay, and whose they are.
  world.rafts[clusterId] = { ...world.rafts[former], configIndex: 1, members: [self], nextId, leader: id, marks };
}
