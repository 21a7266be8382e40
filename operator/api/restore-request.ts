/** The annotation with which `kubectl quorate restore` asks the operator to restore a cluster from its own backups. */
import { hash } from 'node:crypto';
import * as z from 'zod';
import { annotations } from './names.ts';
import { restoreSource } from './restore-status.ts';
import type { RaftCluster } from './types.ts';

const schema = z.strictObject({
  /** The RaftCluster's UID, so that a copy of the object requests nothing. */
  uid: z.string(),
  /** The ID of the cluster to replace; null if there is none yet. A restore changes it, so the request acts once. */
  replaces: z.string().nullable(),
  source: restoreSource.strict(),
  skipsLastBackup: z.boolean(),
  /** Tells a repeated request from the one that failed. */
  requestedAt: z.string(),
});

export type RestoreRequest = z.output<typeof schema>;

export type IdentifiedRequest = RestoreRequest & { readonly digest: string };

export function encodeRestoreRequest(request: RestoreRequest): string {
  return JSON.stringify(schema.parse(request));
}

/** The value of `status.restore.request`. */
export function requestDigest(annotation: string): string {
  return hash('sha256', annotation).slice(0, 16);
}

/** Null if the annotation is missing or invalid, or was written for another object. */
export function readRestoreRequest({ metadata }: Pick<RaftCluster, 'metadata'>): IdentifiedRequest | null {
  const annotation = metadata.annotations?.[annotations.restore];
  if (annotation === undefined) return null;
  try {
    const request = schema.parse(JSON.parse(annotation));
    return request.uid === metadata.uid ? { ...request, digest: requestDigest(annotation) } : null;
  } catch {
    return null;
  }
}

/** Null unless the RaftCluster has a request that its status does not show yet. */
export function newRestoreRequest(cluster: RaftCluster): IdentifiedRequest | null {
  const request = readRestoreRequest(cluster);
  return request?.digest === cluster.status.restore?.request ? null : request;
}
