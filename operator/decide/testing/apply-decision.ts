/** Applies a decision to the model world, atomically and without failures. */
import type { ApiMember } from '../../../client/api/membership.ts';
import { type Effect, effectOf } from '../../plan/action-effect.ts';
import type { Decision } from '../../plan/decision.ts';
import { consequencesOf, outlookOf } from './consequences.ts';
import { violationsOf } from './invariants.ts';
import { CLUSTER } from './observe-world.ts';
import { clusterIdOf, directoryOf, runs, templateOf, type World } from './world.ts';

/** Mutates `world` according to the decision and returns the invariant violations. */
export function applyDecision(world: World, decision: Decision): string[] {
  const { action, desired } = decision;
  // As in a reconciliation, child objects are written before the action. The exception is a `Record`, because the
  // status that it writes determines their content.
  if (desired.mayApply && action?.kind !== 'Record' && action?.kind !== 'AddFinalizer')
    applyDesiredState(world, decision);
  if (action === null) return [];
  const before = outlookOf(world);
  const problems = violationsOf(action, world);
  apply(world, effectOf(action, { namespace: 'n', name: CLUSTER, uid: world.uid }));
  return [...problems, ...consequencesOf(action, before, world)];
}

function applyDesiredState(world: World, { desired }: Decision): void {
  for (const set of ['Voters', 'Readers'] as const) {
    if (world.sets[set] === null && (set === 'Voters' || desired.setReplicas.Readers > 0)) {
      world.sets[set] = { replicas: desired.setReplicas[set], start: 0, template: templateOf(world) };
    }
    const live = world.sets[set];
    if (live === null) continue;
    const choice = desired.templates?.[set];
    live.template = choice?.holdsProven ? choice.proven.hash : templateOf(world);
    live.proven = choice?.proven.hash;
  }
  world.minAvailable = desired.minAvailable;
  for (const [name, role] of Object.entries(desired.roleLabels)) {
    const pod = world.pods[name];
    if (pod !== undefined) pod.role = role;
  }
}

function apply(world: World, effect: Effect): void {
  const raft = world.rafts[world.status.clusterID ?? ''];
  switch (effect.kind) {
    case 'StatusWritten':
      world.status = JSON.parse(JSON.stringify({ ...world.status, ...effect.fields })) as World['status'];
      return;
    case 'FinalizerAdded':
      world.hasFinalizer = true;
      return;
    case 'ClusterMarked':
      return;
    case 'ClusterGone':
      world.isGone = true;
      return;
    case 'Formed':
      return bootstrapCluster(world, effect);
    case 'MembersChanged': {
      if (raft === undefined) return;
      raft.configIndex += 1;
      raft.members = [...effect.after(raft.members, raft.nextId)];
      raft.nextId = Math.max(raft.nextId, ...raft.members.map(({ id }) => id + 1));
      raft.alarms = raft.alarms.filter((mark) => mark === 0 || raft.members.some(({ id }) => id === mark));
      return;
    }
    case 'Joined': {
      const { cluster_id: clusterId, member_id: id } = effect.record;
      const directory = directoryOf(world, effect.instance);
      if (directory !== null) directory.grant = { kind: 'Joiner', clusterId, id };
      return;
    }
    case 'LeaderChanged':
      if (raft !== undefined) raft.leader = effect.to;
      return;
    case 'AuthenticationSet':
      if (raft !== undefined) raft.isAuthEnabled = effect.isEnabled;
      return;
    case 'QuorumRecovered':
      return recoverAlone(world, effect);
    case 'VolumesChanged':
      for (const name of effect.names) {
        const volume = world.volumes[name] ?? {};
        // The model tracks fewer volume fields than an observation has.
        const known = Object.entries(effect.fields).filter(([field]) => field in volume);
        Object.assign(volume, Object.fromEntries(known));
        // The model's storage resizes a file system only while no pod uses it.
        const pod = world.pods[name.replace(/^data-/, '')];
        if ('requestedBytes' in effect.fields && pod?.phase === 'Running')
          Object.assign(volume, { resizeWaitsFor: pod.id });
      }
      return;
    case 'SetScaled': {
      const { set, replicas, start } = effect;
      if (world.sets[set] !== null) world.sets[set] = { ...world.sets[set], replicas, start };
      return;
    }
    case 'PodStopped': {
      const pod = world.pods[effect.name];
      if (pod?.phase === 'Starting') delete world.pods[effect.name];
      else if (pod !== undefined) pod.phase = 'Terminating';
      return;
    }
    case 'LeftServices': {
      const pod = world.pods[effect.name];
      if (pod !== undefined) pod.hasLeft = true;
      return;
    }
    case 'Open':
      return;
  }
}

/**
 * Sends the bootstrap record to the running initial members that `instances` names. The other initial members get it
 * from a later action, or never.
 */
function bootstrapCluster(world: World, { record, members, instances }: Extract<Effect, { kind: 'Formed' }>): void {
  for (const instance of instances) {
    const directory = directoryOf(world, instance);
    const id = members.find(({ incarnation }) => incarnation === directory?.incarnation)?.id;
    if (directory === null || id === undefined || directory.grant !== null || !runs(world, instance)) continue;
    directory.grant = { kind: 'Founder', record, id };
    directory.hasState = true;
    world.rafts[record.cluster_id] ??= {
      configIndex: 1,
      members: [...members],
      nextId: members.length + 1,
      leader: 0,
      alarms: [],
    };
  }
}

function recoverAlone(world: World, { instance, clusterId }: Extract<Effect, { kind: 'QuorumRecovered' }>): void {
  const directory = directoryOf(world, instance);
  const former = directory === null ? null : clusterIdOf(directory);
  if (directory === null || directory.grant === null || former === null || former === clusterId) return;
  const { id } = directory.grant;
  const { incarnation } = directory;
  const self: ApiMember = { id, name: instance, peer_address: `${instance}:2380`, incarnation, role: 'Voter' };
  directory.grant = { kind: 'Survivor', clusterId, id };
  const nextId = (world.rafts[former]?.nextId ?? id) + 1;
  const alarms = (world.rafts[former]?.alarms ?? []).filter((mark) => mark === 0 || mark === id);
  // The recovered cluster keeps `hasKeys` and `following` of the former cluster.
  world.rafts[clusterId] = { ...world.rafts[former], configIndex: 1, members: [self], nextId, leader: id, alarms };
}
