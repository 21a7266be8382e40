import { ownerHint } from './file-owner-hint.ts';

/** Advice for an unusable data directory. If it may have data, another directory would start an empty store. */
export function chooseDirectoryRemedy(error: NodeJS.ErrnoException, hasData: boolean): string {
  if (ownerHint(error) !== '') return 'run as the owner, or change the owner';
  if (error.code === 'ENOSPC' || error.code === 'EDQUOT') return 'free up space on its disk, or expand the volume';
  return hasData || error.code === 'EIO'
    ? 'check that its disk is writable and has free space'
    : 'choose another with --data-dir';
}
