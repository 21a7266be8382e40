/** RaftUsers as returned by the API server. */
import { apiVersion } from '../api/types.ts';
import { type RaftUserSpec, type RaftUserStatus, userKindName, userPlural } from '../api/user.ts';
import type { Kind, KubeObject } from '../kube/types.ts';

export interface RaftUserObject extends KubeObject {
  readonly spec?: RaftUserSpec;
  readonly status?: RaftUserStatus;
}

export const raftUserKind: Kind<RaftUserObject> = {
  apiVersion,
  kind: userKindName,
  plural: userPlural,
  namespaced: true,
};
