/** `spec.auxiliaryResources`: CPU and memory of the pods that are not members. */
import * as z from 'zod';
import { resources } from './pod.ts';

export const auxiliaryResources = z.object({
  backup: resources.optional().describe('Resources of backup Jobs and of the log archiver.'),
  restore: resources.optional().describe('Resources of the pod that restores bootstrap.restore.archive.'),
  follower: resources.optional().describe('Resources of the pod that replicates bootstrap.follow.'),
  drill: resources.optional().describe('Resources of the Job of kubectl quorate drill.'),
});

export type AuxiliaryTask = keyof z.output<typeof auxiliaryResources>;
