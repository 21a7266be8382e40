/**
 * Before 3.6, etcd's member list is in its v2 store, which it rebuilds from a `.snap` file and the WAL. The database has
 * only a copy, in which 3.5.1 to 3.5.19 never update a member's name or URLs (etcd#19557).
 */
import { statSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { LogPosition } from '../../data-directory/types.ts';
import { MalformedMessage } from '../../etcd/proto/reader.ts';
import type { Backend } from './backend.ts';
import { crc32c } from './crc32c.ts';
import { appliedChanges, applyConfChange, decodeMember, type EtcdMembership, initialNameOf } from './members.ts';
import { ProtoFields } from './proto-fields.ts';
import type { Wal } from './wal.ts';

type V2Node = { readonly Value?: string; readonly Children?: Readonly<Record<string, V2Node>> | null };

/** The file is one JSON document, which also holds the keys of the v2 API. */
const MAX_SNAP_FILE_BYTES = 16 * 2 ** 20;

/** Whether etcd before 3.6 may have written the directory. A restored backup of Quorate has no cluster version. */
export function mayUseV2Membership(clusterVersion: string): boolean {
  return clusterVersion === '' || /^3\.[0-5]\./.test(clusterVersion);
}

/** The membership at the database's consistent index, or null if the database is the only source. */
export async function readV2Membership(
  snapDirectory: string,
  backend: Pick<Backend, 'clusterVersion' | 'consistentIndex' | 'membership'>,
  wal: Pick<Wal, 'snapshot' | 'confChanges' | 'publications'>,
): Promise<EtcdMembership | null> {
  const { snapshot } = wal;
  if (snapshot === null || !mayUseV2Membership(backend.clusterVersion)) return null;
  const initial =
    snapshot.index === 0 ? { members: [], removedIds: [] } : await readSnapMembers(snapDirectory, snapshot);
  if (initial === null) return null;
  const changes = appliedChanges(backend.membership, backend.consistentIndex, wal);
  const { members, removedIds } = changes.reduce(applyConfChange, initial);
  return {
    members: members.map((member) => {
      const publication = wal.publications.get(member.id);
      if (publication === undefined || publication.index <= snapshot.index) {
        // A restore by etcd 3.4 writes no names to the v2 store.
        return { ...member, name: member.name || initialNameOf(member.id, wal.confChanges) };
      }
      const { name, clientUrls } = decodeMember(member.id, publication.data);
      return { ...member, name, clientUrls };
    }),
    removedIds,
  };
}

/** Whether clients have written keys through the v2 API. A key that was deleted after the last snapshot still counts. */
export async function hasV2Keys(snapDirectory: string, { snapshot, v2Writes }: Wal): Promise<boolean> {
  if (v2Writes.some((index) => index > (snapshot?.index ?? 0))) return true;
  const root = snapshot && (await readSnapFile(snapDirectory, snapshot));
  const hasKey = ({ Children }: V2Node): boolean => !Children || Object.values(Children).some(hasKey);
  return root === 'TooLarge' || Object.values(root?.Children?.['1']?.Children ?? {}).some(hasKey);
}

export function snapFileOf(directory: string, { term, index }: LogPosition): string {
  return join(directory, `${[term, index].map((part) => part.toString(16).padStart(16, '0')).join('-')}.snap`);
}

async function readSnapMembers(directory: string, snapshot: LogPosition): Promise<EtcdMembership | null> {
  const root = await readSnapFile(directory, snapshot);
  const cluster = root === 'TooLarge' ? undefined : root?.Children?.['0']?.Children;
  const members = Object.entries(cluster?.['members']?.Children ?? {}).map(([id, { Children }]) => {
    const json = (key: string): Buffer => Buffer.from(Children?.[key]?.Value ?? '{}');
    const { name, clientUrls } = decodeMember(id, json('attributes'));
    return { ...decodeMember(id, json('raftAttributes')), name, clientUrls };
  });
  const removedIds = Object.keys(cluster?.['removed_members']?.Children ?? {});
  return members.length === 0 ? null : { members, removedIds };
}

/** Returns null if the file is missing or damaged. The import can do without it. */
async function readSnapFile(directory: string, snapshot: LogPosition): Promise<V2Node | 'TooLarge' | null> {
  const path = snapFileOf(directory, snapshot);
  const sizeBytes = statSync(path, { throwIfNoEntry: false })?.size;
  if (sizeBytes === undefined) return null;
  if (sizeBytes > MAX_SNAP_FILE_BYTES) return 'TooLarge';
  try {
    const file = new ProtoFields(await readFile(path));
    if (crc32c(file.bytes(2), 0) !== file.number(1)) return null;
    return (JSON.parse(new ProtoFields(file.bytes(2)).text(1)) as { Root?: V2Node }).Root ?? null;
  } catch (error) {
    if (error instanceof MalformedMessage || error instanceof SyntaxError) return null;
    throw error;
  }
}
