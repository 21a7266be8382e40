/** The machines and the storage that a simulated cluster starts with. */

/** Where a disk can be attached. `Static` disks are local too, but a person creates them instead of a provisioner. */
export const diskKinds = ['Anywhere', 'Zonal', 'Local', 'Static'] as const;

export type DiskKind = (typeof diskKinds)[number];

export type Infrastructure = {
  readonly nodeCount: number;
  /** 0 if the nodes have no zone label. */
  readonly zoneCount: 0 | 1 | 3;
  readonly disks: DiskKind;
  /** Whether one static volume is unused when a node fails. */
  readonly hasSpareVolume: boolean;
};

export const oneNodePerZone = { nodeCount: 3, zoneCount: 3, hasSpareVolume: false } as const;

export const hostname = 'kubernetes.io/hostname';
export const zone = 'topology.kubernetes.io/zone';
