/** Packs a program of this machine and its libraries into an image, so that the tests need no registry. */
import { mkdirSync, realpathSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { filesBelow } from '../../tools/archive/entries.ts';
import { tarOf } from '../../tools/archive/tar.ts';
import { etcdVariant } from '../../tools/image/etcd/variant.ts';
import { writeLayer } from '../../tools/image/layer.ts';
import { layoutFiles, writeIndex, writeManifest } from '../../tools/image/oci-layout.ts';
import { hostPlatform } from '../../tools/image/platforms.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { e2eSetting } from './environment.ts';
import { command } from './kubectl.ts';

/** Returns the image's name once it is on every node. @param program a path, or a name on the PATH */
export async function loadProgramImage(program: string): Promise<string> {
  const programName = path.basename(program);
  const [repository, version, createdAt] = [`localhost/${programName}`, 'test', new Date(0)];
  const binary = (await command('sh', ['-c', 'command -v "$0"', program])).trim();
  // ldd fails for a static binary.
  const libraries = (await command('ldd', [binary]).catch(() => '')).match(/\/\S+/g) ?? [];
  const copy = (from: string, to: string) => ({
    path: to.slice(1),
    content: { copyOf: realpathSync(from) },
    mode: 0o755,
  });
  const files = [copy(binary, `/usr/local/bin/${programName}`), ...libraries.map((library) => copy(library, library))];

  await using work = await temporaryDirectory();
  const blobs = path.join(work.path, 'blobs');
  mkdirSync(blobs);
  const layer = await writeLayer(blobs, files, createdAt, 0);
  const metadata = { repository, version, revision: '', createdAt };
  const config = { ...etcdVariant.config, Entrypoint: [], Cmd: [programName] };
  const images = [writeManifest(blobs, hostPlatform(), [layer], config, metadata)];
  const layout = Object.entries(layoutFiles(writeIndex(blobs, images), images, repository, version));
  const entries = [
    ...layout.map(([name, text]) => ({ path: name, content: { text } })),
    ...filesBelow(blobs, 'blobs/sha256'),
  ];
  const archive = path.join(work.path, 'image.tar');
  writeFileSync(archive, await tarOf(entries, createdAt));
  await command(e2eSetting('LOAD_IMAGE'), [archive]);
  return `${repository}:${version}`;
}
