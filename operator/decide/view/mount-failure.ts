/** Attributes a pod's attach and mount warnings. The kubelet uses the same words for disks, Secrets and other volumes. */
import type { ClusterView, Instance } from './cluster-view.ts';
import { lostForMs } from './lost-members.ts';

/** Kubernetes detaches a disk from a lost node only after six minutes, and the storage may need several more. */
const ATTACH_TIMEOUT_MS = 900_000;

const driverFailure =
  /registered CSI drivers|does not contain driver|external-attacher|no volume plugin matched|csi\.sock|CSINode|code = Unavailable|SecretRef/i;

/** The step at which the member's own disk fails; null if there is no warning, or a new disk would not fix it. */
export function findDiskFailure({ warning, volume }: Instance): 'Attach' | 'Mount' | null {
  if (warning === null || volume?.diskName === undefined || driverFailure.test(warning)) return null;
  if (!warning.includes(`volume "${volume.diskName}"`)) return null;
  return /Attach/.test(warning) ? 'Attach' : 'Mount';
}

export function isDiskAtFault(view: ClusterView, instance: Instance): boolean {
  const step = findDiskFailure(instance);
  return step === 'Mount' || (step === 'Attach' && (lostForMs(view, instance.name) ?? 0) >= ATTACH_TIMEOUT_MS);
}
