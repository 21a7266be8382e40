/** Carries out the decisions of election.ts, until the member's directory has a bootstrap or join record. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { StagedState } from '../../data-directory/state-directories.ts';
import type { BootstrapRecord, DataDirectory } from '../../data-directory/types.ts';
import { Listener } from '../../transport/listener.ts';
import type { Backend } from '../etcd-directory/backend.ts';
import { fenceEtcd, isFenced, unfenceEtcd } from '../etcd-directory/fence.ts';
import { type Fingerprint, isUnchanged } from '../etcd-directory/fingerprint.ts';
import { ImportRefused } from '../etcd-directory/import-refused.ts';
import type { ImportPlan } from '../etcd-directory/plan.ts';
import type { Replayed } from '../etcd-directory/replay.ts';
import { type EtcdFiles, existingFile, findEtcdFiles } from '../etcd-directory/source.ts';
import type { Wal } from '../etcd-directory/wal.ts';
import { convertInto } from './convert.ts';
import { earlierReleaseStatus } from './earlier-release.ts';
import { type Effect, nextStep } from './election.ts';
import { initialMembers, registeredAddressOf } from './initial-members.ts';
import { requestJoinRecord } from './join.ts';
import { type Imported, type Importing, isImportQuestion, reaches } from './messages.ts';
import type { ImportOptions } from './options.ts';
import { PeerPoller, type PeerReport, RUNS_ETCD } from './peer-poller.ts';
import { resultRecord, voteRecord } from './records.ts';
import { OTHER_LINEAGE, waitMessage } from './wait-message.ts';

/** etcd's data, after all checks that need no conversion. */
export type CheckedData = {
  readonly backend: Backend;
  readonly wal: Wal;
  readonly plan: ImportPlan;
  readonly fingerprint: Fingerprint;
};

const POLL_MS = 200;
const REPEAT_WAIT_MESSAGE_MS = 30_000;

export class Importer {
  readonly #data: CheckedData;
  readonly #directory: DataDirectory;
  readonly #options: ImportOptions;
  /** Peers see this, so it changes only after the effect is durable. */
  #self: Importing;
  #converted: { readonly staged: StagedState; readonly replayed: Replayed } | null = null;
  #logged = { message: '', atMs: 0 };

  constructor(data: CheckedData, directory: DataDirectory, options: ImportOptions) {
    this.#data = data;
    this.#directory = directory;
    this.#options = options;
    const { wal, plan, fingerprint } = data;
    this.#self = {
      kind: 'Importing',
      // Restores of different snapshots have the same cluster ID and the same log.
      lineage: plan.isRestored ? `${wal.clusterId}-${fingerprint.databaseSha256}` : wal.clusterId,
      name: options.self.name,
      advertisedAddress: options.self.peerAddress,
      peerAddresses:
        options.peers?.map(({ address }) => address) ?? plan.peers.flatMap((peer) => registeredAddressOf(peer) ?? []),
      etcdId: wal.memberId,
      etcdTerm: wal.term,
      incarnation: directory.identity.incarnation,
      position: plan.position,
      voterSets: plan.voterSets,
      reachedIds: [],
      conversion: 'None',
      vote: null,
      isFenced: isFenced(options.dataDirectory),
    };
  }

  /** @throws ImportRefused, SnapshotDamaged, MalformedMessage */
  async run(): Promise<void> {
    const { network, directory, forceNewCluster } = this.#options;
    // --force-new-cluster gives up on the other members, including the candidate of an earlier vote.
    if (!forceNewCluster) this.#update({ vote: await voteRecord(directory).read() });
    const respond = async (body: unknown): Promise<unknown> =>
      isImportQuestion(body) ? this.#self : { kind: 'Unavailable', reason: "it is importing etcd's data" };
    const isAlone = this.#data.plan.peers.length === 0;
    const listener = isAlone
      ? null
      : new Listener({ ...network, inquiries: { respond, releasePort: async () => {} } }, null);
    try {
      await listener?.listen();
      await this.#participate(new Set(isAlone ? [] : this.#self.peerAddresses));
    } finally {
      await listener?.close();
      await this.#converted?.staged.drop();
    }
  }

  async #participate(addresses: Set<string>): Promise<void> {
    const { network, bootstrap, signal, log } = this.#options;
    const poller = new PeerPoller(network, (reply) =>
      earlierReleaseStatus(reply, this.#self, this.#data.plan, bootstrap),
    );
    let reports: PeerReport[] = [];
    while (this.#directory.identity.grant.kind === 'None') {
      reports = await poller.poll(addresses);
      signal.throwIfAborted();
      const { lineage, etcdId } = this.#self;
      const statuses = reports.map(({ status }) => status);
      const peers = statuses
        .filter((status) => status.kind === 'Importing')
        .filter((peer) => peer.lineage === lineage && peer.etcdId !== etcdId);
      for (const address of peers.flatMap((peer) => peer.peerAddresses)) addresses.add(address);
      const results = statuses.filter((status) => status.kind === 'Imported');
      const result = results.find((one) => one.lineage === lineage);
      if (result !== undefined) await this.#join(result, reports);
      else if (2 * results.length > this.#data.plan.members.length) {
        throw new ImportRefused(`it ${OTHER_LINEAGE} as the other members. Check --data-dir`);
      } else await this.#step(peers, reports);
    }
    for (const { address, status } of reports) {
      if (status.kind !== 'Unavailable' || status.reason !== RUNS_ETCD) continue;
      log('warn', 'etcd_still_running', { address, message: 'this etcd can serve stale reads: change it to Quorate' });
    }
  }

  async #step(peers: readonly Importing[], reports: readonly PeerReport[]): Promise<void> {
    this.#update({ reachedIds: peers.map(({ etcdId }) => etcdId) });
    const connected = peers.filter((peer) => reaches(peer, this.#self));
    const step = nextStep(this.#self, connected, randomBytes(16).toString('hex'));
    if (step.kind === 'Wait') return this.#wait(waitMessage(step, this.#self, reports));
    for (const effect of step.effects) await this.#perform(effect, peers);
  }

  async #perform(effect: Effect, peers: readonly Importing[]): Promise<void> {
    const { directory, dataDirectory, log } = this.#options;
    switch (effect.kind) {
      case 'Convert':
        return this.#convert();
      case 'SaveVote':
        await voteRecord(directory).write(effect.vote);
        return this.#update({ vote: effect.vote });
      case 'Fence':
        return this.#fence();
      case 'Unfence':
        this.#update({ isFenced: false });
        if (await unfenceEtcd(dataDirectory)) log('info', 'etcd_unfenced', { data_dir: dataDirectory });
        return;
      case 'Commit':
        return this.#commit([this.#self, ...peers]);
    }
  }

  async #convert(): Promise<void> {
    const { backend, wal, plan, fingerprint } = this.#data;
    // Refuse a member without an address before the fence.
    initialMembers(plan.members, [this.#self], this.#options.peers);
    this.#update({ conversion: 'Running' });
    const { database } = await this.#unchangedFiles();
    const source = {
      // Removing the fence renames the database.
      backend: { ...backend, path: existingFile(backend.path) ?? database! },
      sha256: Buffer.from(fingerprint.databaseSha256, 'hex'),
      wal,
      lastIndex: plan.position.index,
    };
    const staged = await this.#directory.stageState();
    try {
      this.#converted = { staged, replayed: await convertInto(staged.engine, source, this.#options) };
    } catch (error) {
      await staged.drop();
      throw error;
    }
    this.#update({ conversion: 'Done' });
  }

  async #fence(): Promise<void> {
    const { dataDirectory, log } = this.#options;
    await this.#unchangedFiles();
    if (await fenceEtcd(dataDirectory)) log('info', 'etcd_fenced', { data_dir: dataDirectory });
    // The position is final only now.
    await this.#unchangedFiles();
    this.#update({ isFenced: true });
  }

  async #commit(present: readonly Importing[]): Promise<void> {
    const { backend, wal, plan } = this.#data;
    const { directory, peers, log } = this.#options;
    const { staged, replayed } = this.#converted!;
    const { lineage, etcdId } = this.#self;
    const lastIndex = plan.position.index;
    const members = initialMembers(plan.members, present, peers);
    const clusterId = randomBytes(8).toString('hex');
    const record: BootstrapRecord = {
      clusterId,
      founders: members,
      learnerIds: members.filter((_, index) => plan.members[index]!.isLearner).map(({ id }) => id),
      snapshotPath: backend.path,
      etcdCluster: { id: wal.clusterId, termOffset: Math.max(...present.map(({ etcdTerm }) => etcdTerm)) },
    };
    await resultRecord(directory).write({ kind: 'Imported', lineage, lastIndex, clusterId, members });
    this.#converted = null;
    await this.#directory.acceptBootstrap(record, members.find((member) => member.etcdId === etcdId)!.id, staged);
    log('info', 'etcd_imported', {
      revision: replayed.revision,
      keys: replayed.keyCount,
      leases: replayed.leaseCount,
      users: replayed.userCount,
      wal_entries: lastIndex - backend.consistentIndex,
      discarded_wal_entries: Math.max(0, wal.lastIndex - lastIndex),
      cleared_alarms: replayed.alarms.length,
    });
  }

  async #join(result: Imported, reports: readonly PeerReport[]): Promise<void> {
    const { directory, log } = this.#options;
    const { commitIndex } = this.#data.plan;
    const running = reports.filter(({ status }) => status.kind === 'Imported' && status.clusterId === result.clusterId);
    const addresses = running.map(({ address }) => address);
    const step = await requestJoinRecord({ ...this.#self, commitIndex }, result, addresses, this.#options);
    if (step.kind === 'Wait') return this.#wait(step.message);
    await this.#fence();
    await resultRecord(directory).write(result);
    await this.#directory.acceptJoin(step.record);
    log('info', 'etcd_import_joined', { message: 'another member has imported the data, and sends it to this member' });
  }

  async #unchangedFiles(): Promise<EtcdFiles> {
    const { dataDirectory, walDirectory, signal } = this.#options;
    const files = await findEtcdFiles(dataDirectory, walDirectory);
    if (files?.database && (await isUnchanged(files, this.#data.fingerprint, signal))) return files;
    throw new ImportRefused('it changed during the import. Make sure that etcd is stopped, and start again');
  }

  #wait(message: string): Promise<void> {
    const { network, log, signal } = this.#options;
    const atMs = network.clock.nowMs();
    if (message !== this.#logged.message || atMs - this.#logged.atMs >= REPEAT_WAIT_MESSAGE_MS) {
      log('info', 'etcd_import_waits', { message });
      this.#logged = { message, atMs };
    }
    return sleep(POLL_MS, undefined, { signal });
  }

  #update(change: Partial<Pick<Importing, 'reachedIds' | 'conversion' | 'vote' | 'isFenced'>>): void {
    this.#self = { ...this.#self, ...change };
  }
}
