import type { ModelMembers } from './model-members.ts';
import type { Nodes } from './nodes.ts';
import type { ObjectStore } from './object-store.ts';
import type { Policies } from './policies.ts';

/** Everything that really exists in a simulation, regardless of what the operator knows. */
export type World = {
  readonly store: ObjectStore;
  readonly members: ModelMembers;
  readonly nodes: Nodes;
  readonly policies: Policies;
};
