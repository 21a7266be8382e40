/** Fixes package-lock.json after `npm install`; see lock-file.ts. */
import { readFileSync, writeFileSync } from 'node:fs';
import { fixedLockFile, type LockFile } from './lock-file.ts';

const lock = JSON.parse(readFileSync('package-lock.json', 'utf8')) as LockFile;
writeFileSync('package-lock.json', `${JSON.stringify(fixedLockFile(lock), null, 2)}\n`);
