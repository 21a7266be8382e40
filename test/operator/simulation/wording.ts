/** The messages of the scheduler and the attach controller. No Kubernetes uses the `Unknown` wording yet. */

const v130 = {
  cpu: 'Insufficient cpu',
  memory: 'Insufficient memory',
  selector: "node(s) didn't match Pod's node affinity/selector",
  ownAntiAffinity: "node(s) didn't match pod anti-affinity rules",
  otherAntiAffinity: "node(s) didn't satisfy existing pods anti-affinity rules",
  cordoned: 'node(s) were unschedulable',
  diskLocation: 'node(s) had volume node affinity conflict',
  noVolume: "node(s) didn't find available persistent volumes to bind",
  taint: (key: string) => `node(s) had untolerated taint {${key}: }`,
  detaching: (disk: string) =>
    `Multi-Attach error for volume "${disk}" Volume is already exclusively attached to one node and can't be attached to another`,
};

export type Wording = Readonly<typeof v130>;

export const wordings = {
  '1.30': v130,
  '1.37': {
    ...v130,
    diskLocation: "node(s) didn't match PersistentVolume's node affinity",
    taint: () => 'node(s) had untolerated taint(s)',
    detaching: (disk) =>
      `Waiting for detach for volume "${disk}" Volume is already exclusively attached to one node, waiting on detach before it can be attached to another node`,
  },
  Unknown: {
    cpu: 'short of processors',
    memory: 'short of RAM',
    selector: 'with other labels',
    ownAntiAffinity: 'with a pod that this one avoids',
    otherAntiAffinity: 'with a pod that avoids this one',
    cordoned: 'closed for maintenance',
    diskLocation: 'too far from the storage',
    noVolume: 'without free storage',
    taint: () => 'reserved',
    detaching: (disk) => `Cannot mount ${disk}: another machine has it`,
  },
} satisfies Record<string, Wording>;
