/** The model world's own transitions: single steps by Kubernetes controllers, members, faults and users. */
import { sourceToFollow } from '../../api/follow.ts';
import { parsePodName, podName } from '../../api/names.ts';
import { CLUSTER } from './observe-world.ts';
import {
  clusterIdOf,
  directoryOf,
  isAboutToStart,
  isAlive,
  leaderIn,
  runs,
  templateOf,
  votersOf,
  type World,
} from './world.ts';

export type Move = { readonly name: string; readonly apply: (world: World) => void };

/** The ID of the source cluster of a standby. */
const SOURCE = '00000000000000ff';

const LONG_AGO = new Date(0).toISOString();

/** Moves that must eventually happen. */
export function progressMoves(world: World): Move[] {
  const moves: Move[] = [];
  for (const set of ['Voters', 'Readers'] as const) {
    const live = world.sets[set];
    for (let ordinal = 0; ordinal < 10; ordinal++) {
      const name = podName(CLUSTER, set, ordinal);
      const isAsked = live !== null && !world.isGone && ordinal >= live.start && ordinal < live.start + live.replicas;
      const pod = world.pods[name];
      const volume = world.volumes[`data-${name}`];
      if (isAsked && pod === undefined && volume?.isTerminating !== true)
        moves.push({ name: `create ${name}`, apply: createPod(name) });
      if (!isAsked && pod !== undefined && pod.phase !== 'Terminating') {
        moves.push({
          name: `stop ${name}`,
          apply: (w) => {
            w.pods[name]!.phase = 'Terminating';
          },
        });
      }
      if (pod === undefined && volume?.isTerminating === true) {
        moves.push({ name: `drop volume of ${name}`, apply: (w) => void delete w.volumes[`data-${name}`] });
      }
      if (pod === undefined) continue;
      const { replicas = 0, readReplicas = 0 } = world.status.target ?? {};
      if (pod.hasLeft === true && ordinal < (set === 'Voters' ? replicas : readReplicas))
        moves.push({ name: `${name} is ready again`, apply: (w) => void delete w.pods[name]!.hasLeft });
      const isNodeUp = world.deadNodes[name] === undefined;
      // Without a responding kubelet, the pod garbage collector removes the pod once the node is out of service.
      if (pod.phase === 'Terminating' && (isNodeUp || world.deadNodes[name] === 'OutOfService'))
        moves.push({ name: `remove ${name}`, apply: (w) => void delete w.pods[name] });
      if (isAboutToStart(world, name)) moves.push({ name: `start ${name}`, apply: startPod(name) });
      const directory = directoryOf(world, name);
      const clusterId = directory === null ? null : clusterIdOf(directory);
      const isJoining = directory?.grant?.kind === 'Joiner' && !directory.hasState && clusterId !== null;
      if (
        isJoining &&
        runs(world, name) &&
        leaderIn(world, clusterId) !== 0 &&
        isListed(world, clusterId, directory.incarnation)
      ) {
        moves.push({
          name: `catch up ${name}`,
          apply: (w) => {
            directoryOf(w, name)!.hasState = true;
          },
        });
      }
    }
  }
  for (const [id, raft] of Object.entries(world.rafts)) {
    const leader = leaderIn(world, id);
    if (leader !== 0 && leader !== raft.leader)
      moves.push({
        name: `elect ${leader}`,
        apply: (w) => {
          w.rafts[id]!.leader = leader;
        },
      });
  }
  moves.push(...followMoves(world));
  for (const name of changedLosses(world))
    moves.push({ name: `update the timer of ${name}`, apply: updateTimer(name) });
  for (const name of new Set([...Object.keys(world.lost), ...Object.keys(world.pods)])) {
    const isTimed = world.lost[name] === 'Short' || world.pods[name]?.isRecent !== undefined;
    if (isTimed && !isAboutToStart(world, name))
      moves.push({ name: `wait for ${name}`, apply: letTimeoutExpire(name) });
  }
  const trial = world.status.rollout?.trial;
  const isTried = Object.values(world.pods).some(({ isRepair }) => isRepair);
  if (moves.length === 0 && isTried && trial !== undefined && trial.member === undefined && trial.since !== LONG_AGO)
    moves.push({
      name: 'wait for the repair',
      apply: (w) => void Object.assign(w.status.rollout!.trial!, { since: LONG_AGO }),
    });
  return moves;
}

function letTimeoutExpire(name: string): (world: World) => void {
  return (world) => {
    if (world.lost[name] !== undefined) world.lost[name] = 'Long';
    delete world.pods[name]?.isRecent;
  };
}

/** The model's clock is frozen, so the hourly replacement limit expires only through this move. */
export function replacementExpiryMoves({ spec, status: { replacements = [] } }: World): Move[] {
  const expire = (w: World): void => {
    w.status.replacements = replacements.map(({ name }) => ({ name, at: LONG_AGO }));
  };
  const counted = replacements.filter(({ at, isExempt }) => at !== LONG_AGO && isExempt !== true);
  const isLimited = counted.length >= spec.healing.maxReplacementsPerHour;
  return isLimited ? [{ name: 'wait for an hour', apply: expire }] : [];
}

/** The ends of faults: a node returns, or the webhook is fixed, and its containers finish. */
export function repairMoves(world: World): Move[] {
  const returns = Object.keys(world.deadNodes)
    .filter((name) => world.deadNodes[name] === 'Silent')
    .map((name) => ({ name: `node of ${name} returns`, apply: returnNode(name) }));
  const fix = (w: World): void => {
    delete w.injection;
    for (const pod of Object.values(w.pods)) delete pod.injected;
  };
  return [...returns, ...(world.injection === undefined ? [] : [{ name: 'fix the webhook', apply: fix }])];
}

function returnNode(name: string): (world: World) => void {
  return (world) => {
    delete world.deadNodes[name];
    const pod = world.pods[name];
    if (pod?.phase === 'Running') Object.assign(pod, { phase: 'Starting', isRestarting: true });
    if (pod?.phase === 'Starting') pod.isRecent = 'NodeReturned';
  };
}

/** The moves of the `quorate follow` pod. */
function followMoves(world: World): Move[] {
  const source = sourceToFollow(world);
  const id = world.status.clusterID ?? '';
  const raft = world.rafts[id];
  if (source === null || raft === undefined || leaderIn(world, id) === 0) return [];
  if (raft.following === undefined) {
    const begin = (w: World): void => void Object.assign(w.rafts[id]!, { following: SOURCE, hasKeys: true });
    return raft.hasKeys === true ? [] : [{ name: 'begin to follow', apply: begin }];
  }
  if (source.mode === 'Follow') return [];
  return [{ name: 'switch over', apply: (w) => void delete w.rafts[id]!.following }];
}

function isListed(world: World, clusterId: string, incarnation: string): boolean {
  return world.rafts[clusterId]?.members.some((member) => member.incarnation === incarnation) === true;
}

function createPod(name: string): (world: World) => void {
  return (world) => {
    world.volumes[`data-${name}`] ??= {
      id: `v${world.counter++}`,
      isTerminating: false,
      incarnation: null,
      clusterId: null,
      memberId: null,
      ownerUid: world.uid,
      isReleased: false,
      requestedBytes: 2 ** 30,
      directory: null,
    };
    const volume = world.volumes[`data-${name}`]!.id;
    world.pods[name] = {
      id: `p${world.counter++}`,
      volume,
      template: world.sets[parsePodName(CLUSTER, name)!.set]!.template,
      phase: 'Starting',
      isRecent: 'Created',
      ...(world.injection === undefined ? {} : { injected: world.injection }),
      ...(world.status.rollout?.trial?.repairing?.includes(name) ? { isRepair: true } : {}),
      role: null,
    };
    delete world.deadNodes[name];
  };
}

function startPod(name: string): (world: World) => void {
  return (world) => {
    const { isRecent: _, isRestarting: __, ...pod } = world.pods[name]!;
    world.pods[name] = { ...pod, phase: 'Running' };
    const volume = world.volumes[`data-${name}`];
    if (volume === undefined) return;
    volume.directory ??= { incarnation: `i${world.counter++}`, grant: null, hasState: false, isDamaged: false };
  };
}

/** Whether this member's replacement timer is running, as defined in lost-members.ts. */
function isLostNow(world: World, name: string): boolean {
  const id = world.status.clusterID;
  const member = id === undefined ? undefined : world.rafts[id]?.members.find((one) => one.name === name);
  if (member === undefined || id === undefined || world.spec.replicas === 0) return false;
  const directory = directoryOf(world, name);
  return (
    !runs(world, name) ||
    directory === null ||
    directory.isDamaged ||
    directory.incarnation !== member.incarnation ||
    directory.grant === null
  );
}

function changedLosses(world: World): string[] {
  const names = new Set([
    ...Object.keys(world.lost),
    ...Object.values(world.rafts).flatMap(({ members }) => members.map(({ name }) => name)),
  ]);
  return [...names].filter((name) => isLostNow(world, name) !== (world.lost[name] !== undefined));
}

function updateTimer(name: string): (world: World) => void {
  return (world) => {
    if (isLostNow(world, name)) world.lost[name] = 'Short';
    else delete world.lost[name];
  };
}

/** Faults, which may occur a limited number of times. */
export function faultMoves(world: World): Move[] {
  const moves: Move[] = [];
  for (const name of Object.keys(world.pods)) {
    const pod = world.pods[name]!;
    const directory = directoryOf(world, name);
    if (pod.phase === 'Running')
      moves.push({
        name: `delete pod ${name}`,
        apply: (w) => {
          w.pods[name]!.phase = 'Terminating';
        },
      });
    if (directory !== null && !directory.isDamaged && directory.grant !== null) {
      moves.push({
        name: `damage ${name}`,
        apply: (w) => {
          directoryOf(w, name)!.isDamaged = true;
        },
      });
    }
    if (world.volumes[`data-${name}`]?.isTerminating === false) {
      moves.push({
        name: `delete claim of ${name}`,
        apply: (w) => {
          w.volumes[`data-${name}`]!.isTerminating = true;
        },
      });
    }
    for (const injection of ['Hangs', 'Crashes'] as const) {
      moves.push({
        name: `inject a container that ${injection.toLowerCase()}, and delete pod ${name}`,
        apply: (w) => {
          w.injection = injection;
          w.pods[name]!.phase = 'Terminating';
        },
      });
    }
    moves.push({
      name: `lose volume of ${name}`,
      apply: (w) => {
        delete w.volumes[`data-${name}`];
        delete w.pods[name];
      },
    });
    if (world.deadNodes[name] === undefined) {
      moves.push({
        name: `stop node of ${name}`,
        apply: (w) => {
          w.deadNodes[name] = 'Silent';
        },
      });
      moves.push({
        name: `take node of ${name} out of service`,
        apply: (w) => {
          w.deadNodes[name] = 'OutOfService';
        },
      });
    }
  }
  moves.push(...alarmMoves(world));
  return moves.map(({ name, apply }) => ({
    name,
    apply: (w) => {
      apply(w);
      w.faultsLeft -= 1;
    },
  }));
}

/** A failed consistency check: either one member differs from the majority, or no majority agrees. */
function alarmMoves(world: World): Move[] {
  const id = world.status.clusterID ?? '';
  const raft = world.rafts[id];
  if (raft === undefined || leaderIn(world, id) === 0 || raft.members.length < 2) return [];
  const voters = votersOf(raft);
  const agreeing = voters.filter((voter) => !raft.alarms.includes(voter.id));
  const raising = (name: string, member: number): Move => ({
    name,
    apply: (w) => void w.rafts[id]!.alarms.push(member),
  });
  const found = raft.members.filter((member) => {
    const left = agreeing.filter((voter) => voter.id !== member.id).length;
    return !raft.alarms.includes(member.id) && left * 2 > voters.length;
  });
  return [
    ...found.map((member) => raising(`find different data in ${member.name}`, member.id)),
    ...(raft.alarms.length === 0 ? [raising('find different data, with no majority', 0)] : []),
  ];
}

/**
 * Disarms the alarms of divergent members, as a user does after fixing the cause. This requires a quorum. Null if there
 * is no alarm.
 */
export function disarmAlarms(world: World): Move | null {
  const id = world.status.clusterID ?? '';
  const raft = world.rafts[id];
  if (raft === undefined || raft.alarms.length === 0 || leaderIn(world, id) === 0) return null;
  return {
    name: 'user: disarms the alarm',
    apply: (w) => {
      w.rafts[id]!.alarms = [];
    },
  };
}

/** Clears the status, as when the RaftCluster is restored from an API server backup or reapplied. */
export const loseStatus: Move = {
  name: 'lose status',
  apply: (world) => {
    world.status = {};
    world.lost = {};
    delete world.seenFailing;
    world.faultsLeft -= 1;
  },
};

/** Whether the cluster in the status has exactly its desired voters, and all are available. */
export function isConverged(world: World): boolean {
  const id = world.status.clusterID ?? '';
  const raft = world.rafts[id];
  if (raft === undefined) return false;
  const wanted = [
    ...Array.from(
      { length: world.spec.replicas },
      (_, ordinal) => [podName(CLUSTER, 'Voters', ordinal), 'Voter'] as const,
    ),
    ...Array.from(
      { length: world.spec.readReplicas },
      (_, ordinal) => [podName(CLUSTER, 'Readers', ordinal), 'Learner'] as const,
    ),
  ];
  return (
    raft.members.length === wanted.length &&
    wanted.every(([name, role]) =>
      raft.members.some((member) => member.name === name && member.role === role && isAlive(world, id, member)),
    ) &&
    Object.values(world.pods).every(({ template, phase }) => phase === 'Running' && template === templateOf(world))
  );
}
