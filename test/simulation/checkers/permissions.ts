/**
 * Checks each served request against the users and roles of the committed history. A lagging member may act on users
 * that have changed since, but never on users that are older than the data that it serves.
 */
import { type AuthState, type Permission, ROOT } from '../../../node/store/commands/auth-state.ts';
import type { Keys } from '../../../node/store/types.ts';
import type { World } from '../world.ts';
import type { ModelStore } from './model-store.ts';

/** A user's name, or null for an anonymous client. */
export type Caller = string | null;
export type Access = 'Root' | (Keys & { readonly right: 'Read' | 'Write' });

export class Permissions {
  readonly #world: World;
  readonly #model: () => ModelStore;

  /** @param model returns the model with all entries that any member has applied */
  constructor(world: World, model: () => ModelStore) {
    this.#world = world;
    this.#model = model;
  }

  /** Identifies the current users and roles. A linearizable request that starts now must not act on older ones. */
  now(): number {
    return this.#model().authStates.length - 1;
  }

  /** Identifies the users and roles under which a revision was written. */
  at(revision: number): number {
    return this.#model().authStates.findLastIndex(({ afterRevision }) => afterRevision < revision);
  }

  /** Checks that one of the states from `first` through `last` permits what the caller was served. */
  served(what: string, caller: Caller, access: Access, first: number, last: number = this.now()): void {
    const states = this.#model().authStates.slice(first, last + 1);
    this.#world.check(
      states.some(({ state }) => permits(state, caller, access)),
      () => `${caller ?? 'an anonymous client'} was served ${what} without permission`,
    );
    if (caller !== ROOT && states.every(({ state }) => state.isEnabled))
      this.#world.count('requests that a role permitted');
  }
}

/** Assumes that no request needs two adjacent permissions together. */
function permits({ isEnabled, users, roles }: AuthState, caller: Caller, access: Access): boolean {
  if (!isEnabled) return true;
  const held = users.find(({ name }) => name === caller)?.roles ?? [];
  if (held.includes(ROOT)) return true;
  if (access === 'Root') return false;
  return roles.some(({ name, permissions }) => held.includes(name) && permissions.some((one) => covers(one, access)));
}

function covers(permission: Permission, { key, rangeEnd, right }: Exclude<Access, 'Root'>): boolean {
  const [from, to] = [Buffer.from(permission.key, 'base64'), Buffer.from(permission.rangeEnd!, 'base64')];
  const endsWithin = rangeEnd === null ? key.compare(to) < 0 : rangeEnd.compare(to) <= 0;
  return permission.right.includes(right) && key.compare(from) >= 0 && endsWithin;
}
