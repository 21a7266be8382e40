/** Packs the etcd on the PATH into an image, so that the tests need no registry. */
import { createWriteStream, mkdirSync, realpathSync } from 'node:fs';
import path from 'node:path';
import { pipeline } from 'node:stream/promises';
import { filesBelow } from '../../../tools/archive/entries.ts';
import { tarOf } from '../../../tools/archive/tar.ts';
import { etcdVariant } from '../../../tools/image/etcd/variant.ts';
import { writeLayer } from '../../../tools/image/layer.ts';
import { layoutFiles, writeIndex, writeManifest } from '../../../tools/image/oci-layout.ts';
import { hostPlatform } from '../../../tools/image/platforms.ts';
import { temporaryDirectory } from '../../harness/temporary-directory.ts';
import { e2eSetting } from '../environment.ts';
import { command } from '../kubectl.ts';

/** Returns the image's name once it is on every node. */
export async function loadUpstreamImage(): Promise<string> {
  const [repository, version, createdAt] = ['localhost/etcd', 'test', new Date(0)];
  const etcd = (await command('sh', ['-c', 'command -v etcd'])).trim();
  // ldd fails for a static binary.
  const libraries = (await command('ldd', [etcd]).catch(() => '')).match(/\/\S+/g) ?? [];
  const copy = (from: string, to: string) => ({
    path: to.slice(1),
    content: { copyOf: realpathSync(from) },
    mode: 0o755,
  });
  const files = [copy(etcd, '/usr/local/bin/etcd'), ...libraries.map((library) => copy(library, library))];

  await using work = await temporaryDirectory();
  const blobs = path.join(work.path, 'blobs');
  mkdirSync(blobs);
  const layer = await writeLayer(blobs, files, createdAt, 0);
  const metadata = { repository, version, revision: '', createdAt };
  const images = [writeManifest(blobs, hostPlatform(), [layer], { ...etcdVariant.config, Entrypoint: [] }, metadata)];
  const layout = Object.entries(layoutFiles(writeIndex(blobs, images), images, repository, version));
  const entries = [
    ...layout.map(([name, text]) => ({ path: name, content: { text } })),
    ...filesBelow(blobs, 'blobs/sha256'),
  ];
  const archive = path.join(work.path, 'image.tar');
  await pipeline(tarOf(entries, createdAt), createWriteStream(archive));
  await command(e2eSetting('LOAD_IMAGE'), [archive]);
  return `${repository}:${version}`;
}
