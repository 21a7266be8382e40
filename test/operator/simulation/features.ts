/** Selects the features of a run independently of each other, so that every combination occurs. */
import { createHash } from 'node:crypto';
import { diskKinds, type Infrastructure } from './infrastructure.ts';

const WORDINGS = ['1.30', '1.37', 'Unknown'] as const;

export function drawFeatures(seed: number) {
  // Each feature has its own hash, so that a new one changes no other.
  const roll = (name: string): number =>
    createHash('sha256').update(`${name} ${seed}`).digest().readUInt32BE() / 2 ** 32;
  const draw = (name: string, probability: number): boolean => roll(name) < probability;
  const hasMutatingWebhook = draw('webhook', 1 / 5);
  const pick = <T>(name: string, items: readonly T[]): T => items[Math.floor(roll(name) * items.length)]!;
  const disks = pick('disks', diskKinds);
  const infrastructure: Infrastructure = {
    nodeCount: pick('nodes', [3, 4, 5]),
    zoneCount: pick('zones', disks === 'Zonal' ? ([1, 3] as const) : ([0, 1, 3] as const)),
    disks,
    hasSpareVolume: draw('spare volume', 1 / 2),
  };
  return {
    /** For the clusters that lose a node with `deadNodeAfterSeconds`. The others start with one node per zone. */
    infrastructure,
    wording: pick('wording', WORDINGS),
    hasMutatingWebhook,
    /** Mounts also fail briefly for disks that stay on their node. */
    hasMountErrors: draw('mount errors', 1 / 4),
    /** Quotas, LimitRanges and OOM kills. They need the resources that the mutating webhook overwrites. */
    hasPolicies: !hasMutatingWebhook && draw('policies', 3 / 8),
    /** One of those policies rewrites the images. */
    hasMirror: draw('mirror', 1 / 3),
    hasSecondOperator: draw('second operator', 1 / 4),
    /** The volumes fill up, with automatic expansion enabled. */
    fillsVolumes: draw('full volumes', 1 / 7),
    recreatesCluster: draw('recreation', 1 / 3),
    togglesNetworkPolicy: draw('network policy', 1 / 5),
    /** Takes the place of a random task. */
    combinesDisruptions: draw('disruptions', 1 / 2),
    /** The run continues with a new cluster, which has a node cut off. */
    hasPartition: draw('partition', 1 / 3),
    /** The run continues with a new cluster, from which only the operator is cut off. */
    cutsOffOperator: draw('operator cut off', 1 / 4),
    /** The run continues with a new cluster, which is restored from its own backups. */
    restoresInPlace: draw('restore in place', 1 / 3),
    /** The run continues with a new cluster, whose nodes lose their local disks in turn. */
    upgradesNodes: draw('node upgrade', 1 / 8),
    /** The run continues with a new cluster, whose faults never end on their own. */
    hasLastingFaults: draw('lasting faults', 1 / 2),
  };
}
