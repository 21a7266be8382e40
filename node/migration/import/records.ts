/** The import's durable records in the member's own directory. */
import { localRecord } from '../../data-directory/local-record.ts';
import { systemDisk } from '../../data-directory/system-disk.ts';
import type { LocalRecord } from '../../data-directory/types.ts';
import type { Vote } from './election.ts';
import type { Imported } from './messages.ts';

export function voteRecord(directory: string): LocalRecord<Vote | null> {
  return localRecord(systemDisk, directory, 'etcd-import-vote');
}

/** It is written before the bootstrap or join record, and is valid only if that record has the same cluster ID. */
export function resultRecord(directory: string): LocalRecord<Imported> {
  return localRecord(systemDisk, directory, 'etcd-import-result');
}
