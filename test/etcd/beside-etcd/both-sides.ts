/** An etcd and a member, each with a caller of its own, for the tests of one file. */
import { LocalCluster } from '../../harness/local-cluster.ts';
import { RealEtcd } from '../../harness/real-etcd.ts';
import { Side } from './side.ts';

/**
 * The seed of the requests. It is the same each time, so that a run fails only because of a change; QUORATE_SEED sets
 * another.
 */
export const seed = Number(process.env['QUORATE_SEED'] ?? 1);

export class BothSides {
  readonly theirs: Side;
  readonly ours: Side;
  /** Whether the etcd on PATH is older than the version whose answers members give. */
  readonly isEtcdOlder: boolean;
  readonly #etcd: RealEtcd;
  readonly #cluster: LocalCluster;

  static async start(etcdFlags: readonly string[] = []): Promise<BothSides> {
    const [etcd, cluster] = await Promise.all([RealEtcd.start(etcdFlags), LocalCluster.form(1)]);
    const [theirs, ours] = [await Side.connect(etcd.url), await Side.connect(cluster.members[0]!.url)];
    return new BothSides(etcd, cluster, theirs, ours, await etcd.isOlder());
  }

  private constructor(etcd: RealEtcd, cluster: LocalCluster, theirs: Side, ours: Side, isEtcdOlder: boolean) {
    this.isEtcdOlder = isEtcdOlder;
    this.#etcd = etcd;
    this.#cluster = cluster;
    this.theirs = theirs;
    this.ours = ours;
  }

  /** Resolves when watches of the past have told enough of it that a compaction ends none of them. */
  async watchesInSync(): Promise<void> {
    await this.#etcd.watchesInSync();
  }

  async remove(): Promise<void> {
    this.theirs.close();
    this.ours.close();
    await Promise.all([this.#etcd.remove(), this.#cluster.remove()]);
  }
}
