/**
 * The directory of `quorate cert`. A change is recorded in the ledger before any other file is written, so every
 * certificate that exists can be revoked.
 */
import { randomBytes } from 'node:crypto';
import { existsSync, renameSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { lockDataDirectory } from '../../node/data-directory/directory-lock.ts';
import { issueRevocationList } from '../../operator/certificates/issue.ts';
import { createAtomically, withTemporary, writeAtomically } from '../../platform/process/atomic-files.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { readDocument } from '../terminal/input.ts';
import { type Authority, createAuthority, issueTo, readAuthority } from './authority.ts';
import { clientUrlOf, type Holder, type Member, type User } from './holders.ts';
import { CA_DIRECTORY, connectionFileOf, directoryOf, HOLDER_DIRECTORIES, LEDGER_FILE } from './layout.ts';
import {
  activeHolders,
  activeMembers,
  assertNameIsFree,
  CA_NAMES,
  type Entry,
  formatLedger,
  type Ledger,
  newestEntryOf,
  parseLedger,
  revocationsOf,
  withRevoked,
} from './ledger.ts';
import { memberConfig } from './member-config.ts';

export const FIRST_ADMIN: User = { kind: 'admin', name: 'admin' };

export class CertDirectory {
  readonly root: string;
  readonly authorities: readonly Authority[];
  readonly #nowMs: number;
  #ledger: Ledger;

  private constructor(root: string, authorities: readonly Authority[], ledger: Ledger, nowMs: number) {
    this.root = root;
    this.authorities = authorities;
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
    const authorities = await Promise.all(CA_NAMES.map((name) => createAuthority(name, nowMs)));
    // Only this command writes `initial-cluster`, and it refuses to run twice. So it must leave all files or none.
    const ledger = await createAtomically(join(root, CA_DIRECTORY), (unfinishedCa) =>
      withTemporary(join(root, 'unfinished'), async (staging) => {
        for (const { name, certificatePem, keyPem } of authorities) {
          await write(join(staging, CA_DIRECTORY, `${name}-ca.key`), keyPem);
          await write(join(staging, CA_DIRECTORY, `${name}-ca.crt`), certificatePem);
        }
        const staged = new CertDirectory(staging, authorities, [], nowMs);
        await staged.#issue([...members, FIRST_ADMIN]);
        await staged.#writeConfigs(members, members);
        // Another command may have finished in the meantime. If it does so after this check, the first rename fails.
        assertHasNoCa(root);
        for (const name of HOLDER_DIRECTORIES) renameSync(join(staging, name), join(root, name));
        renameSync(join(staging, CA_DIRECTORY), unfinishedCa);
        return staged.ledger;
      }),
    );
    return new CertDirectory(root, authorities, ledger, nowMs);
  }

  static async read(root: string, nowMs: number): Promise<CertDirectory> {
    const inCa = (name: string): string => join(caDirectoryIn(root), name);
    const ledger = parseLedger(await readDocument(inCa(LEDGER_FILE)), inCa(LEDGER_FILE));
    const authorities = CA_NAMES.map((name) => readAuthority(name, inCa(`${name}-ca.crt`), inCa(`${name}-ca.key`)));
    return new CertDirectory(root, authorities, ledger, nowMs);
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

  async #issue(holders: readonly Holder[]): Promise<void> {
    const issued = [];
    for (const holder of holders) {
      for (const ca of this.authorities.filter(({ name }) => holder.kind === 'member' || name === 'client'))
        issued.push({ ca, ...(await issueTo(holder, ca, this.#nowMs)) });
    }
    await this.#record([...this.#ledger, ...issued.map(({ entry }) => entry)]);
    for (const { ca, entry, pair } of issued) {
      const directory = directoryOf(this.root, entry.holder);
      await write(join(directory, `${ca.name}-ca.crt`), ca.certificatePem);
      await write(join(directory, `${ca.name}.key`), pair.keyPem);
      await write(join(directory, `${ca.name}.crt`), pair.certificatePem);
    }
    for (const holder of holders) {
      if (!existsSync(connectionFileOf(this.root, holder))) await this.#writeConnection(holder);
    }
    await this.#writeRevocationLists(holders.filter((holder) => holder.kind === 'member'));
  }

  async #record(ledger: Ledger): Promise<void> {
    await write(join(this.root, CA_DIRECTORY, LEDGER_FILE), formatLedger(ledger));
    this.#ledger = ledger;
  }

  /** Writes the lists beside the CAs, and into the directories of these members. */
  async #writeRevocationLists(members: readonly Member[]): Promise<void> {
    const directories = [join(this.root, CA_DIRECTORY), ...members.map((member) => directoryOf(this.root, member))];
    for (const ca of this.authorities) {
      const list = await issueRevocationList(ca, revocationsOf(this.#ledger, ca.name), this.#nowMs);
      for (const directory of directories) await write(join(directory, `${ca.name}.crl`), list);
    }
  }

  async #writeConfigs(members: readonly Member[], initialMembers: readonly Member[] | null): Promise<void> {
    for (const member of members) {
      const config = memberConfig(member, initialMembers, randomBytes(16).toString('hex'));
      await write(join(directoryOf(this.root, member), 'member.yaml'), config);
    }
  }

  /** A directory that the administrator has handed over and deleted is not created again. */
  async #updateEndpoints(): Promise<void> {
    for (const holder of activeHolders(this.#ledger)) {
      if (existsSync(connectionFileOf(this.root, holder))) await this.#writeConnection(holder);
    }
  }

  /** A member's file has only its own endpoint, so that it stays correct when the other members change. */
  async #writeConnection(holder: Holder): Promise<void> {
    const members = holder.kind === 'member' ? [holder] : activeMembers(this.#ledger);
    const endpoints = [...new Set(members.map(clientUrlOf))];
    const connection = { endpoints, ca: 'client-ca.crt', cert: 'client.crt', key: 'client.key' };
    await write(connectionFileOf(this.root, holder), `${JSON.stringify(connection, null, 2)}\n`);
  }
}

function assertHasNoCa(root: string): void {
  const existing = [CA_DIRECTORY, ...HOLDER_DIRECTORIES].map((name) => join(root, name)).find(existsSync);
  if (existing !== undefined)
    throw new UserError(
      `${existing} already exists, and a CA is never replaced: use quorate cert member or quorate cert renew, or choose another directory`,
    );
}

function caDirectoryIn(root: string): string {
  const directory = join(root, CA_DIRECTORY);
  // Any other problem, such as a missing permission, is reported when the file is read.
  if (existsSync(directory)) return directory;
  throw new UserError(`cannot find ${directory}: name the directory that quorate cert init created`);
}

/** Only the owner can read the file and its directory. */
async function write(file: string, content: string): Promise<void> {
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  await writeAtomically(file, content, 0o600);
}
