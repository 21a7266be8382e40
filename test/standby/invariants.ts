/** The invariants of replication between clusters, checked after every command. They rely only on what each site has recorded. */
import type { ReplicationChange } from '../../node/store/replication/state.ts';
import type { Applied, Moment, Site } from './site.ts';
import type { World } from './world.ts';

export class Invariants {
  /** The failovers that have not fenced their source yet. Until then, the user has accepted two writable clusters. */
  readonly unfenced = new Set<Site>();
  readonly #world: World;
  readonly #pair: readonly [Site, Site];
  readonly #unrelated: Site;
  /** False until the second cluster has become a standby. */
  #isPaired = false;
  /** True while the standby has only the state of data format 5, which cannot tell whether a copy is complete. */
  #wasUnverified = false;
  /** The standbys whose keys the user has agreed to overwrite, until they are in sync again. */
  readonly #consented = new Set<Site>();

  constructor(world: World, pair: readonly [Site, Site], unrelated: Site) {
    this.#world = world;
    this.#pair = pair;
    this.#unrelated = unrelated;
    for (const site of pair) site.onApplied = (applied) => this.#applied(site, applied);
    unrelated.onApplied = () => this.checkWriters();
  }

  other(site: Site): Site {
    return this.#pair[0] === site ? this.#pair[1] : this.#pair[0];
  }

  checkWriters(): void {
    const [first, second] = this.#pair;
    this.#isPaired ||= !second.isWritable;
    if (!this.#unrelated.isWritable) this.#world.fail('an unrelated cluster was fenced');
    if (this.#isPaired && first.isWritable && second.isWritable && this.unfenced.size === 0) {
      this.#world.fail('both clusters accept writes');
    }
  }

  /** When nothing has changed for a while, the two sites are equal, including leases that have ended. */
  checkEqual(site: Site): void {
    const source = this.other(site);
    this.#checkNothingLost(site, source.now, 'after the faults ended');
    for (const id of site.now.leases.keys()) {
      if (!source.now.leases.has(id)) this.#world.fail(`${site.name} keeps lease ${id}, which has ended on its source`);
    }
  }

  #applied(site: Site, { command, before, previous }: Applied): void {
    const world = this.#world;
    const source = this.other(site);
    const { state } = site;
    const change = command.kind === 'Replicate' ? command.change : null;
    if (command.kind === 'Replay' && command.session?.hasStagedDeletes) world.count('revisions with staged deletes');
    if (change?.kind === 'AllowRecopy') this.#consented.add(site);
    if (change?.kind === 'Synced') this.#consented.delete(site);
    if (command.kind === 'Replay' && command.compactedRevision > previous.revision && !this.#consented.has(site))
      this.#checkOverwritten(site, previous, command.compactedRevision);
    if (state !== before.role.state) {
      world.log(`${site.name}: ${before.role.state} -> ${state} at revision ${site.now.revision}`);
      world.count(`${before.role.state} -> ${state}`);
      this.#stateChanged(site, before.role.state, change, previous);
    }
    if (state === 'Following' && !hadState(source, site.now)) {
      world.fail(
        `${site.name} reports a complete copy, but its source never had these keys at revision ${site.now.revision}`,
      );
    }
    if (state === 'Unverified' || state === 'Following') this.#wasUnverified = state === 'Unverified';
    if (change?.kind === 'Synced' && command.kind === 'Replicate')
      this.#checkInSync(site, change.revision, command.wallMs);
    this.checkWriters();
  }

  #stateChanged(site: Site, from: Site['state'], change: ReplicationChange | null, previous: Moment): void {
    const world = this.#world;
    const source = this.other(site);
    if (site.state === 'Diverged' && source.incarnation === 0)
      world.fail(`${site.name} reports a divergence that did not happen`);
    if (change?.kind === 'Promote') this.#checkNothingLost(site, source.now, 'in a switchover');
    if (change?.kind === 'FailOver') {
      this.unfenced.add(site);
      world.count('failovers');
      if (!change.incomplete && !this.#wasUnverified && from !== 'Fenced' && !hadState(source, previous)) {
        world.fail(`${site.name} was promoted with an incomplete copy, without consent`);
      }
    }
    const isOverwritten = from === 'Fenced' && !site.isWritable;
    if (
      isOverwritten &&
      !source.moments.some((moment) => moment.keys === previous.keys && moment.users === previous.users)
    ) {
      world.fail(`${site.name} follows its successor, which erases acknowledged writes that exist nowhere else`);
    }
  }

  /** A copy from a compacted source may remove only those versions of keys that the source itself has replaced. */
  #checkOverwritten(site: Site, previous: Moment, compactedRevision: number): void {
    const kept = keysOf(site.now);
    const copied = this.other(site).moments.filter((moment) => moment.compactedRevision === compactedRevision);
    for (const key of keysOf(previous)) {
      if (!kept.includes(key) && !copied.some((moment) => descendsFrom(moment, key)))
        this.#world.fail(`${site.name} discarded the only copy of a write without consent: ${key}`);
    }
  }

  /** The standby claims to have everything that its source had at `sinceMs`. */
  #checkInSync(site: Site, revision: number, sinceMs: number): void {
    const { moments } = this.other(site);
    const first = moments.findLastIndex(({ wallMs }) => wallMs < sinceMs - 1);
    const since = moments.slice(Math.max(0, first));
    const own = site.now;
    const keys = site.moments.findLast((moment) => moment.revision === revision)?.keys;
    if (!since.some((moment) => moment.revision === revision && moment.keys === keys)) {
      this.#world.fail(`${site.name} reports that it is in sync at revision ${revision}, but lacks keys of its source`);
    }
    if (!since.some((moment) => own.users === moment.users)) {
      this.#world.fail(`${site.name} reports that it is in sync, but has other users than its source`);
    }
    for (const [id, ttlSeconds] of since[0]!.leases) {
      if (since.every(({ leases }) => leases.has(id)) && own.leases.get(id) !== ttlSeconds) {
        this.#world.fail(`${site.name} reports that it is in sync, but lacks lease ${id} of its source`);
      }
    }
  }

  #checkNothingLost({ name, now: own }: Site, source: Moment, when: string): void {
    if (own.revision !== source.revision || own.keys !== source.keys)
      this.#world.fail(`${name} lost acknowledged writes ${when}`);
    if (own.users !== source.users) this.#world.fail(`${name} lost changes to users ${when}`);
    for (const [id, ttlSeconds] of source.leases) {
      if (own.leases.get(id) !== ttlSeconds) this.#world.fail(`${name} lost lease ${id} ${when}`);
    }
  }
}

/** Whether the site ever had these keys at this revision. */
function hadState({ moments }: Site, { revision, keys }: Moment): boolean {
  return moments.findLast((moment) => moment.revision === revision && moment.keys === keys) !== undefined;
}

function keysOf({ keys }: Moment): string[] {
  return keys === '' ? [] : keys.split('\n');
}

/** Whether this version of a key is part of the history that led to the moment. */
function descendsFrom(moment: Moment, key: string): boolean {
  for (let at: Moment | null = moment; at !== null; at = at.parent) if (keysOf(at).includes(key)) return true;
  return false;
}
