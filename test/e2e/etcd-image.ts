/** Builds the etcd-compatible image on demand, because it needs Go and few tests use it. */
import path from 'node:path';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { e2eSetting } from './environment.ts';
import { command } from './kubectl.ts';

const BUILD = path.join(import.meta.dirname, '../../tools/image/main.ts');

/** Builds the working tree's image, and returns its name once it is on every node. Call it once per test file. */
export async function loadEtcdImage(): Promise<string> {
  const load = e2eSetting('LOAD_IMAGE');
  await using directory = await temporaryDirectory();
  const archive = path.join(directory.path, 'image.tar');
  await command(process.execPath, [BUILD, '--etcd', '--out', archive]);
  await command(load, [archive]);
  return 'localhost/quorate:test-etcd';
}
