/** Reports machine activity to the checkers: the Raft invariants and the oracle for client responses. */

import type { DataDirectory, Identity } from '../../../node/data-directory/types.ts';
import type { Entry } from '../../../node/raft/types.ts';
import { type Observer, silentObserver } from '../../../node/server/api/observer.ts';
import type { LocalMember } from '../../../node/server/member.ts';
import { appliedRowKey, decodeApplied, putApplied } from '../../../node/store/engine/layout/meta.ts';
import { metaKey } from '../../../node/store/engine/layout/row-keys.ts';
import type { Store } from '../../../node/store/store.ts';
import { isDiskError } from '../actors/calls.ts';
import type { Machine, MachineObserver, ProcessState } from '../machine/machine.ts';
import { type ModelRows, text } from '../machine/model-rows.ts';
import type { SimulatedNetwork } from '../machine/network.ts';
import type { Plan } from '../plan.ts';
import type { World } from '../world.ts';
import type { Step } from './history.ts';
import { Invariants } from './invariants.ts';
import { LogMirror, type MirroredEntry, mirrored } from './log-mirror.ts';
import { memoryViolation } from './memory.ts';
import { Oracle } from './oracle.ts';
import { Permissions } from './permissions.ts';

export class Observers implements MachineObserver {
  readonly oracle: Oracle;
  readonly permissions: Permissions;
  /** The invariants by cluster ID, for the first cluster and each successor. */
  readonly #invariants = new Map<string, Invariants>();
  readonly #world: World;

  /** @param machines returns all machines, once they exist */
  constructor(world: World, network: SimulatedNetwork, plan: Plan, machines: () => readonly Machine[]) {
    this.#world = world;
    // The oracle inspects all members first, because a response may arrive in the same step as its commit.
    const look = (): void => this.#look(machines());
    this.oracle = new Oracle(world, plan, look);
    this.permissions = new Permissions(world, () => {
      look();
      return this.oracle.model;
    });
    network.watcher = (from, to, frame) => this.#of(from.clusterId).sending(from.memberId, to, frame);
    network.onAccepted = (acceptor, caller) =>
      world.check(
        acceptor.clusterId === caller.clusterId,
        () =>
          `member ${acceptor.memberId} of cluster ${acceptor.clusterId} accepts member ${caller.memberId} of ${caller.clusterId}`,
      );
  }

  /** @param steps the history that all initial members start with */
  bootstrapped(clusterId: string, steps: readonly Step[]): void {
    this.oracle.bootstrapped(clusterId, steps);
    this.#check(clusterId, 1);
  }

  afterStep(machines: readonly Machine[]): void {
    this.#look(machines);
    for (const { process } of machines) if (process !== null) process.life.hasRun = false;
  }

  /** Called when the machine's process dies in the middle of a step. */
  dying(machine: Machine): void {
    this.#look([machine]);
  }

  /** Checks the status of the processes that ran in this step. */
  #look(machines: readonly Machine[]): void {
    for (const machine of machines) {
      const process = machine.process;
      if (process === null || !process.life.hasRun) continue;
      const replica = process.member?.replica;
      const store = replica?.state.store;
      if (replica != null && store != null && !machine.mirror.isInstalling) {
        this.#of(replica.clusterId).applied(replica.id, store.appliedIndex);
        this.oracle.checkRevision(replica.clusterId, replica.id, store.appliedIndex, store.revision);
        if (process.seenStore !== store) this.#storeOpened(replica.id, process, store);
        const violation = memoryViolation(store, this.oracle.historyOf(replica.clusterId), process.checkedKeyCount++);
        if (violation !== null) this.#world.fail(`member ${replica.id} ${violation}`);
      }
      this.#checkRows(machine, process);
      if (replica == null) continue;
      this.#of(replica.clusterId).observed(replica.id, process.number, replica.raft.status());
      this.#checkConfiguration(machine, process, replica.state.membership?.configIndex ?? 0);
    }
  }

  /** Called after a process has read its data directory and before it uses the contents. */
  opened(machine: Machine, directory: DataDirectory): void {
    const { identity, restored } = directory;
    const known = machine.incarnation;
    if (known !== null && known !== identity.incarnation) {
      this.#world.fail(`${machine.name} reported incarnation ${known}, but now has ${identity.incarnation}`);
    }
    machine.incarnation = identity.incarnation;
    const rows = machine.rowsOf(directory);
    if (rows !== undefined && isDeleting(rows)) this.#world.count('partial delete found at startup');
    const { grant } = identity;
    if (grant.kind === 'None') {
      this.#world.check(machine.clusterId === null, () => `${machine.name} has forgotten cluster ${machine.clusterId}`);
      return;
    }
    const id = grant.kind === 'Joiner' ? grant.record.memberId : grant.memberId;
    const { clusterId } = grant.record;
    if (machine.clusterId !== null && machine.clusterId !== clusterId) this.#tookOver(machine, directory, grant);
    machine.clusterId = clusterId;
    const violation = machine.mirror.reopened(restored);
    if (violation !== null) this.#world.fail(`${machine.name}, member ${id}: ${violation}`);
    this.#of(clusterId).hasLog(id, identity.incarnation, machine.mirror);
    machine.lastMemberId = id;
  }

  /** Called when the survivor of a quorum loss has become the first member of a new cluster, with its entire log. */
  #tookOver(machine: Machine, { restored }: DataDirectory, grant: Identity['grant']): void {
    const { inheritedLog, name, clusterId: before } = machine;
    if (grant.kind !== 'Survivor' || inheritedLog?.clusterId !== grant.record.clusterId)
      return this.#world.fail(`${name} belonged to cluster ${before}, but now has the grant ${JSON.stringify(grant)}`);
    const { clusterId } = grant.record;
    const { baseIndex, entries } = inheritedLog;
    const lastIndex = entries.at(-1)?.index ?? baseIndex;
    const { membership } = restored.configuration!;
    this.#world.check(
      restored.base.index === lastIndex && restored.entries.length === 0,
      () => `${name} starts after entry ${restored.base.index}, but its log ended at ${lastIndex}`,
    );
    this.#world.check(
      membership.members.length === 1 && `${membership.voters}` === `${grant.memberId}` && membership.leaving === null,
      () => `${name} is not the only member of the recovered cluster: ${JSON.stringify(membership)}`,
    );
    this.oracle.recovered(before!, clusterId, baseIndex, entries);
    this.#check(clusterId, lastIndex);
    // The old mirror keeps its state from when the old cluster was abandoned.
    machine.mirror = new LogMirror();
  }

  /** Checks a newly opened store, if it has the latest committed state. */
  #storeOpened(member: number, process: ProcessState, store: Store): void {
    process.seenStore = store;
    const { clusterId, lastIndex } = this.oracle.history;
    if (store.clusterId === clusterId && store.appliedIndex === lastIndex)
      this.oracle.checkLeases(member, store.leases());
  }

  #check(clusterId: string, firstIndex: number): void {
    const invariants = new Invariants(this.#world, firstIndex);
    invariants.onCommitted = (entry) => this.oracle.committed(clusterId, entry);
    this.#invariants.set(clusterId, invariants);
  }

  #of(clusterId: string): Invariants {
    return this.#invariants.get(clusterId)!;
  }

  /** Called when a member has served this entry to an archiver. */
  read(clusterId: string, name: string, entry: Entry): void {
    this.#of(clusterId).read(name, mirrored(entry));
  }

  appending(machine: Machine, entries: readonly MirroredEntry[]): void {
    this.#of(machine.clusterId!).appending(machine.mirror, entries);
  }

  /** Checks that the configuration in use is durable. Otherwise a crash would bring back an old membership. */
  #checkConfiguration(machine: Machine, process: ProcessState, configIndex: number): void {
    process.firstConfigIndex ??= configIndex;
    const durable = machine.mirror.state.configuration?.membership.configIndex ?? 0;
    if (machine.mirror.isInstalling || configIndex <= Math.max(process.firstConfigIndex, durable)) return;
    this.#world.fail(
      `${machine.name} uses the configuration of index ${configIndex}, but the durable one has index ${durable}`,
    );
  }

  #checkRows(machine: Machine, process: ProcessState): void {
    const rows = machine.rowsOf(process.directory);
    const id = machine.lastMemberId;
    if (rows === undefined || id === null || machine.mirror.isInstalling || rows.writeCount === process.seenWriteCount)
      return;
    process.seenWriteCount = rows.writeCount;
    const row = rows.current.get(APPLIED);
    if (row === undefined) return;
    // Each member writes the history of a large delete at its own pace, partly before it reaches the delete's index.
    if (isDeleting(rows)) return this.#world.count('batches of a large delete');
    const { index, revision } = decodeApplied(row);
    this.#of(machine.clusterId!).wrote(id, index, rows.current.hash);
    this.oracle.checkRevision(machine.clusterId!, id, index, revision);
  }

  started(machine: Machine, member: LocalMember): void {
    this.#checkDamage(machine, member);
    member.onEvent(() => this.#checkDamage(machine, member));
  }

  #checkDamage(machine: Machine, { phase }: LocalMember): void {
    if (phase.state !== 'Parked') return;
    // Disks are rolled back only in incidents, which have their own observer.
    if (phase.reason === 'Damaged' || phase.message.includes('acknowledged entries were lost')) {
      this.#world.count('parked as damaged');
      this.#world.check(
        machine.isDamaged,
        () => `${machine.name} parks as damaged, but its disk is intact: ${phase.message}`,
      );
    }
  }

  /** Checks that a process exited only because of a disk fault. */
  endedItself(machine: Machine, error: unknown): void {
    this.#world.count('exits after a disk fault');
    if (isDiskError(error) && machine.mayDiskFail) return;
    const detail = error instanceof Error ? (error.stack ?? error.message) : String(error);
    this.#world.fail(`${machine.name} exited unexpectedly: ${detail}`);
  }

  memberObserver(machine: Machine): Observer {
    const { process } = machine;
    return {
      ...silentObserver,
      log: (_level, event, fields) => {
        this.#world.trace.add(`${machine.name} ${event} ${JSON.stringify(fields)}`);
        if (event === 'snapshot_send_started') this.#world.count(`snapshot of ${fields['content']}`);
      },
      batchApplied: (_seconds, entries, results) => {
        if (machine.process === process) this.#of(machine.clusterId!).results(machine.name, entries, results);
      },
      raftEvent: (event) => this.#world.count(event.kind),
      handoverStarted: (reason) => {
        this.#world.count(`handover for ${reason}`);
        // A healthy member can have a bad position in the network.
        if (reason !== 'Distance' && reason !== 'BrokenLink') this.#world.count(`handover by ${machine.name}`);
      },
      snapshotReceived: (_seconds, outcome) => this.#world.count(`snapshot ${outcome}`),
    };
  }
}

/**
 * Whether the engine holds a partially written large delete. The store's applied row also marks this
 * (large-deletes/range-tombstones.ts).
 */
function isDeleting({ current }: ModelRows): boolean {
  const row = current.get(APPLIED);
  const isMarked = row !== undefined && !row.equals(putApplied(decodeApplied(row)).value);
  return isMarked || current.get(AHEAD) !== undefined;
}

const APPLIED = text(appliedRowKey);
const AHEAD = text(metaKey('ahead'));
