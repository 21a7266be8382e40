/**
 * The directory of `quorate cert`. A change is recorded in the ledger before any other file is written, so every
 * certificate that exists can be revoked.
 */
import { randomBytes } from 'node:crypto';
import { existsSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { lockDataDirectory } from '../../node/data-directory/directory-lock.ts';
import { issueRevocationList } from '../../operator/certificates/issue.ts';
import { createAtomically, withTemporary } from '../../platform/process/atomic-files.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { readDocument } from '../terminal/input.ts';
import { createCa, issueTo } from './authority.ts';
import { readLineage, readLists, readTrusted, writeLineage, writeLists, writeTrusted } from './ca-files.ts';
import { clientUrlOf, type Holder, type Member, type User } from './holders.ts';
import {
  CA_DIRECTORY,
  connectionFileOf,
  directoryOf,
  EXTERNAL_DIRECTORY,
  HOLDER_DIRECTORIES,
  LEDGER_FILE,
} from './layout.ts';
import {
  activeHolders,
  activeMembers,
  assertNameIsFree,
  CA_NAMES,
  type CaName,
  type Entry,
  formatLedger,
  type Ledger,
  newestEntryOf,
  parseLedger,
  revocationsOf,
  withRevoked,
} from './ledger.ts';
import {
  assertMayRun,
  issuerOf,
  type Lineage,
  type Stage,
  stageOf,
  withExternalCas,
  withNewCa,
  withNewestIssuing,
  withOnlyNewest,
} from './lineage.ts';
import { memberConfig } from './member-config.ts';
import { writePrivate } from './write-private.ts';

export const FIRST_ADMIN: User = { kind: 'admin', name: 'admin' };

export class CertDirectory {
  readonly root: string;
  readonly #nowMs: number;
  #lineages: readonly Lineage[];
  #ledger: Ledger;

  private constructor(root: string, lineages: readonly Lineage[], ledger: Ledger, nowMs: number) {
    this.root = root;
    this.#lineages = lineages;
    this.#ledger = ledger;
    this.#nowMs = nowMs;
  }

  /** Creates the CAs, the initial members and the administrator. */
  static async init(root: string, members: readonly Member[], nowMs: number): Promise<CertDirectory> {
    if (members.some(({ name }) => name.toLowerCase() === FIRST_ADMIN.name))
      throw new UserError(
        `${FIRST_ADMIN.name} is the name of the administrator: choose another name for the member`,
        2,
      );
    assertHasNoCa(root);
    const cas = await Promise.all(CA_NAMES.map((name) => createCa(name, nowMs)));
    const lineages = cas.map((ca) => withNewCa({ name: ca.name, owned: [], trusted: [] }, ca));
    // Only this command writes `initial-cluster`, and it refuses to run twice. So it must leave all files or none.
    const ledger = await createAtomically(join(root, CA_DIRECTORY), (unfinishedCa) =>
      withTemporary(join(root, 'unfinished'), async (staging) => {
        const staged = new CertDirectory(staging, lineages, [], nowMs);
        await staged.#recordLineages(lineages);
        await staged.#issue([...members, FIRST_ADMIN]);
        await staged.#writeConfigs(members, members);
        // Another command may have finished in the meantime. If it does so after this check, the first rename fails.
        assertHasNoCa(root);
        for (const name of HOLDER_DIRECTORIES) renameSync(join(staging, name), join(root, name));
        renameSync(join(staging, CA_DIRECTORY), unfinishedCa);
        return staged.ledger;
      }),
    );
    return new CertDirectory(root, lineages, ledger, nowMs);
  }

  static async read(root: string, nowMs: number): Promise<CertDirectory> {
    const directory = caDirectoryIn(root);
    const ledgerFile = join(directory, LEDGER_FILE);
    const ledger = parseLedger(await readDocument(ledgerFile), ledgerFile);
    const lineages = CA_NAMES.map((name) => readLineage(directory, name));
    return new CertDirectory(root, lineages, ledger, nowMs);
  }

  /** Locks the directory during `work`, because concurrent commands would lose each other's ledger entries. */
  static async change<T>(root: string, nowMs: number, work: (directory: CertDirectory) => Promise<T>): Promise<T> {
    const lock = await lockDataDirectory(caDirectoryIn(root)).catch((error: Error) => {
      if (error.name !== 'DataDirectoryInUse') throw error;
      throw new UserError(`another quorate cert command is changing ${root}: try again when it has finished`);
    });
    try {
      return await work(await CertDirectory.read(root, nowMs));
    } finally {
      await lock.release();
    }
  }

  get ledger(): Ledger {
    return this.#ledger;
  }

  get lineages(): readonly Lineage[] {
    return this.#lineages;
  }

  /** Adds members, or gives existing ones new addresses and certificates. */
  async addMembers(members: readonly Member[]): Promise<void> {
    for (const member of members) assertNameIsFree(this.#ledger, member);
    await this.#issue(members);
    await this.#writeConfigs(members, null);
    await this.#updateEndpoints();
  }

  async addUser(user: User): Promise<void> {
    assertNameIsFree(this.#ledger, user);
    await this.#issue([user]);
    // A revoked user with this name may have left a file with earlier endpoints.
    await this.#writeConnection(user);
  }

  /** @param name null for all holders that have not been revoked */
  async renew(name: string | null): Promise<readonly Holder[]> {
    const entry = name === null ? null : newestEntryOf(this.#ledger, name);
    if (entry !== null && entry.revoked !== null)
      throw new UserError(
        `${name} is revoked: issue a new certificate with quorate cert ${entry.holder.kind === 'member' ? 'member' : 'user'}`,
      );
    const holders = entry === null ? activeHolders(this.#ledger) : [entry.holder];
    await this.#issue(holders);
    return holders;
  }

  /** @returns all certificates of that name */
  async revoke(name: string): Promise<readonly Entry[]> {
    const { holder } = newestEntryOf(this.#ledger, name);
    await this.#record(withRevoked(this.#ledger, name, this.#nowMs));
    await this.#writeRevocationLists(activeMembers(this.#ledger));
    if (holder.kind === 'member') await this.#updateEndpoints();
    return this.#ledger.filter((entry) => entry.holder.name === name);
  }

  /** Runs a stage of the replacement of both CAs. */
  async replaceCas(stage: Stage): Promise<void> {
    for (const lineage of this.#lineages) assertMayRun(stage, lineage, this.root);
    switch (stage) {
      case 'trust': {
        const extend = async (one: Lineage): Promise<Lineage> =>
          stageOf(one) === 'trust' ? one : withNewCa(one, await createCa(one.name, this.#nowMs));
        await this.#recordLineages(await Promise.all(this.#lineages.map(extend)));
        break;
      }
      case 'issue':
        // The stage is recorded last, so that `finish` is refused until every holder has a new certificate.
        this.#lineages = this.#lineages.map(withNewestIssuing);
        await this.#issue(activeHolders(this.#ledger));
        await this.#recordLineages(this.#lineages);
        break;
      case 'finish':
        await this.#recordLineages(this.#lineages.map(withOnlyNewest));
    }
    await this.#updateTrust();
  }

  /**
   * The stage `trust` for a cluster that has CAs from elsewhere, which this directory's CAs replace.
   *
   * @param source a directory with their certificates and any revocation lists, named as in a member's directory
   * @returns the CAs that have no list there
   */
  async replaceExternalCas(source: string): Promise<CaName[]> {
    for (const lineage of this.#lineages) assertMayRun('trust', lineage, this.root);
    const lineages = this.#lineages.map((one) => withExternalCas(one, readTrusted(source, one.name)));
    const found = CA_NAMES.map((name) => ({ name, lists: readLists(source, name) }));
    const external = join(this.root, EXTERNAL_DIRECTORY);
    for (const { name, lists } of found.filter((one) => one.lists.length > 0))
      await writeLists(external, name, [...new Set([...readLists(external, name), ...lists])]);
    await this.#recordLineages(lineages);
    await this.#updateTrust();
    return found.filter(({ lists }) => lists.length === 0).map(({ name }) => name);
  }

  async #issue(holders: readonly Holder[]): Promise<void> {
    const issued = [];
    for (const holder of holders) {
      for (const lineage of this.#lineagesOf(holder))
        issued.push({ lineage, ...(await issueTo(holder, issuerOf(lineage), this.#nowMs)) });
    }
    await this.#record([...this.#ledger, ...issued.map(({ entry }) => entry)]);
    for (const { lineage, entry, pair } of issued) {
      const directory = directoryOf(this.root, entry.holder);
      await writeTrusted(directory, lineage);
      await writePrivate(join(directory, `${lineage.name}.key`), pair.keyPem);
      await writePrivate(join(directory, `${lineage.name}.crt`), pair.certificatePem);
    }
    for (const holder of holders) {
      if (!existsSync(connectionFileOf(this.root, holder))) await this.#writeConnection(holder);
    }
    await this.#writeRevocationLists(holders.filter((holder) => holder.kind === 'member'));
  }

  async #record(ledger: Ledger): Promise<void> {
    await writePrivate(join(this.root, CA_DIRECTORY, LEDGER_FILE), formatLedger(ledger));
    this.#ledger = ledger;
  }

  async #recordLineages(lineages: readonly Lineage[]): Promise<void> {
    for (const lineage of lineages) await writeLineage(join(this.root, CA_DIRECTORY), lineage);
    this.#lineages = lineages;
  }

  #lineagesOf({ kind }: Holder): Lineage[] {
    return this.#lineages.filter(({ name }) => kind === 'member' || name === 'client');
  }

  /** A directory that the administrator has handed over and deleted is not created again. */
  #presentHolders(): Holder[] {
    return activeHolders(this.#ledger).filter((holder) => existsSync(connectionFileOf(this.root, holder)));
  }

  async #updateTrust(): Promise<void> {
    const holders = this.#presentHolders();
    await this.#writeRevocationLists(holders.filter((holder) => holder.kind === 'member'));
    for (const holder of holders) {
      for (const lineage of this.#lineagesOf(holder)) await writeTrusted(directoryOf(this.root, holder), lineage);
    }
  }

  /** Writes the lists of every CA, old or new, beside the CAs and into the directories of these members. */
  async #writeRevocationLists(members: readonly Member[]): Promise<void> {
    const directories = [join(this.root, CA_DIRECTORY), ...members.map((member) => directoryOf(this.root, member))];
    for (const { name, owned } of this.#lineages) {
      const revocations = revocationsOf(this.#ledger, name);
      const own = await Promise.all(owned.map((ca) => issueRevocationList(ca, revocations, this.#nowMs)));
      const lists = [...own, ...readLists(join(this.root, EXTERNAL_DIRECTORY), name)];
      for (const directory of directories) await writeLists(directory, name, lists);
    }
  }

  async #writeConfigs(members: readonly Member[], initialMembers: readonly Member[] | null): Promise<void> {
    for (const member of members) {
      const config = memberConfig(member, initialMembers, randomBytes(16).toString('hex'));
      await writePrivate(join(directoryOf(this.root, member), 'member.yaml'), config);
    }
  }

  async #updateEndpoints(): Promise<void> {
    for (const holder of this.#presentHolders()) await this.#writeConnection(holder);
  }

  /** A member's file has only its own endpoint, so that it stays correct when the other members change. */
  async #writeConnection(holder: Holder): Promise<void> {
    const members = holder.kind === 'member' ? [holder] : activeMembers(this.#ledger);
    const endpoints = [...new Set(members.map(clientUrlOf))];
    const connection = { endpoints, ca: 'client-ca.crt', cert: 'client.crt', key: 'client.key' };
    await writePrivate(connectionFileOf(this.root, holder), `${JSON.stringify(connection, null, 2)}\n`);
  }
}

function assertHasNoCa(root: string): void {
  const existing = [CA_DIRECTORY, ...HOLDER_DIRECTORIES].map((name) => join(root, name)).find(existsSync);
  if (existing !== undefined)
    throw new UserError(
      `${existing} already exists, and quorate cert init never overwrites a CA: use quorate cert member, renew or replace-ca, or choose another directory`,
    );
}

function caDirectoryIn(root: string): string {
  const directory = join(root, CA_DIRECTORY);
  // Any other problem, such as a missing permission, is reported when the file is read.
  if (existsSync(directory)) return directory;
  throw new UserError(`cannot find ${directory}: name the directory that quorate cert init created`);
}
