/** The invariants of replication between clusters, checked after every command. They rely only on what each site has recorded. */
import type { ReplicationChange } from '../../node/store/commands/replication-state.ts';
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
  /** The state of a former primary that the user has declared to be replicated, by consenting to a failback. */
  readonly #vouchedFor = new Map<Site, Moment>();
  /** What each cluster held just before its last promotion. Null if that was not a verified copy. */
  readonly #promotedWith = new Map<Site, Moment | null>();
  /** The attempt of the fence behind which each cluster is marked as replaced. */
  readonly #marked = new Map<Site, number>();

  /** @param second another standby of the pair's first cluster, which is never promoted */
  constructor(world: World, pair: readonly [Site, Site], second: Site, unrelated: Site) {
    this.#world = world;
    this.#pair = pair;
    this.#unrelated = unrelated;
    for (const site of [...pair, second]) site.onApplied = (applied) => this.#applied(site, applied);
    unrelated.onApplied = () => this.checkWriters();
  }

  /** The cluster that `site` follows whenever it is a standby. */
  other(site: Site): Site {
    return this.#pair[0] === site ? this.#pair[1] : this.#pair[0];
  }

  noteConsent(site: Site): void {
    this.#consented.add(site);
    if (site.state === 'Fenced') this.#vouchedFor.set(site, site.now);
  }

  /** Checks what a failover, which started at `sinceMs`, says about the writes that `promoted` lacks. */
  checkReportedLoss(promoted: Site, text: string, sinceMs: number): void {
    const former = this.other(promoted);
    const count = /(\d+) of its revisions/.exec(text)?.[1];
    if (count === undefined && !text.includes('was restored or rolled back')) return;
    this.#world.count(count === undefined ? 'reported rollbacks' : 'reported losses');
    // A later promotion has replaced the one that the message describes.
    if (countPromotions(promoted.momentsSince(sinceMs)) > (promoted.momentsSince(sinceMs)[0]!.isWritable ? 0 : 1))
      return;
    const taken = this.#promotedWith.get(promoted) ?? null;
    const claimed = count === undefined ? null : Number(count);
    const fenced = former.momentsSince(sinceMs).filter(({ isWritable }) => !isWritable);
    if (taken === null || !fenced.some((moment) => countRevisionsSince(taken, moment) === claimed))
      this.#world.fail(`the failover misreports the loss: ${text}`);
  }

  /** A failback may be refused only if the former primary differs from what its successor took over. */
  checkRefusedFailback(former: Site, error: string): void {
    const taken = this.#promotedWith.get(this.other(former));
    if (taken && hasSameKeys(taken, former.now) && taken.users === former.now.users)
      this.#world.fail(`the failback was refused without a reason: ${error}`);
  }

  /** A failback may ask for consent only if the successor no longer has the former primary's state to compare. */
  checkFailbackQuestion(former: Site): void {
    const { moments, now } = this.other(former);
    const taken = this.#promotedWith.get(this.other(former));
    const promoted = moments.find((moment) => moment.parent === taken);
    if (promoted !== undefined && now.compactedRevision <= promoted.revision && now.users === former.now.users)
      this.#world.fail('the failback asks for consent, although it can compare the data');
  }

  /** A switchover or failover that began at `sinceMs` and has succeeded leaves its Quorate source marked. */
  checkMarked(former: Site, sinceMs: number): void {
    // After a later promotion of the former source, its fence belongs to another command.
    if (
      former.state !== 'Fenced' ||
      !this.other(former).isWritable ||
      countPromotions(former.momentsSince(sinceMs)) > 0
    )
      return;
    if (!former.isReplaced) this.#world.fail(`${former.name} was replaced, but still serves its keys as current`);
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
    if (state === 'Following' && !this.#isCopy(site, site.now)) {
      world.fail(
        `${site.name} reports a complete copy, but its source never had these keys at revision ${site.now.revision}`,
      );
    }
    if (this.#pair.includes(site) && (state === 'Unverified' || state === 'Following'))
      this.#wasUnverified = state === 'Unverified';
    // A rollback removes the fence without a command.
    if (before.role.state !== 'Fenced') this.#marked.delete(site);
    this.#checkMark(site);
    if (change?.kind === 'Synced') this.#checkInSync(site, change.revision, world.wallMs - site.lagMs);
    this.checkWriters();
  }

  /** A mark needs a successor that has accepted writes behind this fence, and lasts as long as the fence. */
  #checkMark(site: Site): void {
    const world = this.#world;
    const { role } = site.store.replication;
    const attempt = role.state === 'Fenced' ? role.attempt : null;
    if (!site.isReplaced) {
      if (this.#marked.get(site) === attempt) world.fail(`${site.name} lost its mark, although it is still fenced`);
      this.#marked.delete(site);
      return;
    }
    if (!this.#marked.has(site)) world.count('clusters marked as replaced');
    this.#marked.set(site, attempt!);
    const fencedMs = site.moments[site.moments.findLastIndex(({ isWritable }) => isWritable) + 1]!.wallMs;
    if (
      !this.other(site)
        .momentsSince(fencedMs)
        .some(({ isWritable }) => isWritable)
    )
      world.fail(`${site.name} is marked as replaced, but its successor was not promoted`);
  }

  #isCopy(site: Site, moment: Moment): boolean {
    const vouched = this.#vouchedFor.get(site);
    return hadState(this.other(site), moment) || (vouched !== undefined && hasSameKeys(vouched, moment));
  }

  /** Whether the user consented to the failback of a rolled-back cluster, whose keys its successor never had. */
  #hasFailedBackWithOtherHistory(site: Site): boolean {
    const vouched = this.#vouchedFor.get(site);
    return this.#consented.has(site) && vouched !== undefined && !hadState(this.other(site), vouched);
  }

  #stateChanged(site: Site, from: Site['state'], change: ReplicationChange | null, previous: Moment): void {
    const world = this.#world;
    const source = this.other(site);
    if (site.state === 'Diverged' && source.incarnation === 0 && !this.#hasFailedBackWithOtherHistory(site))
      world.fail(`${site.name} reports a divergence that did not happen`);
    if (change?.kind === 'Promote' || change?.kind === 'FailOver')
      this.#promotedWith.set(site, from === 'Following' || from === 'Unverified' ? previous : null);
    if (change?.kind === 'Promote') this.#checkNothingLost(site, source.now, 'in a switchover');
    if (change?.kind === 'FailOver') {
      this.unfenced.add(site);
      world.count('failovers');
      if (!change.incomplete && !this.#wasUnverified && from !== 'Fenced' && !this.#isCopy(site, previous)) {
        world.fail(`${site.name} was promoted with an incomplete copy, without consent`);
      }
    }
    const isOverwritten = from === 'Fenced' && !site.isWritable && !this.#consented.has(site);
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

  /** By its lag, the standby claims to have everything that was written before `sinceMs`. */
  #checkInSync(site: Site, revision: number, sinceMs: number): void {
    const since = this.other(site).momentsSince(sinceMs);
    const own = site.now;
    // A failover of the source creates a revision without events, which the standby skips.
    const keys = site.moments.findLast((moment) => moment.revision <= revision)?.keys;
    if (!since.some((moment) => moment.revision === revision && moment.keys === keys)) {
      this.#world.fail(`${site.name} reports that it is in sync at revision ${revision}, but lacks keys of its source`);
    }
    const successor = this.other(this.other(site)).momentsSince(sinceMs);
    const isReplaced = successor.every(({ isWritable }) => isWritable) && !since.some(({ isWritable }) => isWritable);
    if (isReplaced && revision < successor[0]!.revision) {
      this.#world.fail(
        `${site.name} reports a lag of ${site.lagMs} ms, but lacks older writes of its source's successor`,
      );
    }
    if (!since.some((moment) => own.users === moment.users)) {
      this.#world.fail(`${site.name} reports that it is in sync, but has other users than its source`);
    }
    for (const [id, ttlSeconds] of since[0]!.leases) {
      if (since.every(({ leases }) => leases.get(id) === ttlSeconds) && own.leases.get(id) !== ttlSeconds) {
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

function hasSameKeys(a: Moment, b: Moment): boolean {
  return a.revision === b.revision && a.keys === b.keys;
}

/** How many revisions were written between `base` and `moment`. Null if `base` is not part of the moment's history. */
function countRevisionsSince(base: Moment, moment: Moment): number | null {
  const revisions = new Set<number>();
  for (let at: Moment | null = moment; at !== null; at = at.parent) {
    if (hasSameKeys(at, base)) return revisions.size;
    revisions.add(at.revision);
  }
  return null;
}

function countPromotions(moments: readonly Moment[]): number {
  return moments.filter(({ isWritable }, at) => isWritable && moments[at - 1]?.isWritable === false).length;
}

function keysOf({ keys }: Moment): string[] {
  return keys === '' ? [] : keys.split('\n');
}

/** Whether this version of a key is part of the history that led to the moment. */
function descendsFrom(moment: Moment, key: string): boolean {
  for (let at: Moment | null = moment; at !== null; at = at.parent) if (keysOf(at).includes(key)) return true;
  return false;
}
