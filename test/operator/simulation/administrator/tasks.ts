/** The administrator's tasks. Each starts with a healthy cluster, and leaves one that the operator can make healthy. */

import { endureLastingFaults } from '../progress/lasting-faults.ts';
import { inviteClients } from './access.ts';
import { cutOffOperator } from './cut-off-operator.ts';
import { deleteInForeground, reuseClaimName } from './deletions.ts';
import { damageMajority, rollBackOneDisk } from './disks.ts';
import { abandonBadEdit, combineDisruptions } from './disruptions.ts';
import { holdPods } from './held-pods.ts';
import { loseNodes } from './node-loss.ts';
import { changeNodePool, cutOffNode, fillNodes } from './node-pools.ts';
import { upgradeNodes } from './node-upgrade.ts';
import { restoreInPlace } from './restore-in-place.ts';
import { cloneCluster, restoreNamespace, restoreSnapshots, restoreVolumesLate } from './restores.ts';
import { requireAuthentication, rollOperatorBack } from './settings.ts';
import type { AdminStage } from './stage.ts';

export const taskNames = [
  'restoreNamespace',
  'restoreVolumesLate',
  'cloneCluster',
  'deleteInForeground',
  'reuseClaimName',
  'rollBackOneDisk',
  'damageMajority',
  'rollOperatorBack',
  'requireAuthentication',
  'inviteClients',
  'combineDisruptions',
  'abandonBadEdit',
  'endureLastingFaults',
  'changeNodePool',
  'fillNodes',
  'holdPods',
  'cutOffNode',
  'restoreSnapshots',
] as const;

/** `loseNodes`, `upgradeNodes`, `cutOffOperator` and `restoreInPlace` each need a cluster of their own. */
export type TaskName = (typeof taskNames)[number] | 'loseNodes' | 'upgradeNodes' | 'cutOffOperator' | 'restoreInPlace';

export const tasks: Readonly<Record<TaskName, (stage: AdminStage) => Promise<void>>> = {
  restoreNamespace,
  restoreVolumesLate,
  restoreSnapshots,
  cloneCluster,
  deleteInForeground,
  reuseClaimName,
  rollBackOneDisk,
  damageMajority,
  rollOperatorBack,
  requireAuthentication,
  inviteClients,
  combineDisruptions,
  abandonBadEdit,
  endureLastingFaults,
  changeNodePool,
  fillNodes,
  holdPods,
  cutOffNode,
  loseNodes,
  upgradeNodes,
  cutOffOperator,
  restoreInPlace,
};
