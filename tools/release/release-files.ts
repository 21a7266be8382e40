/** Writes the files of a release into one directory. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { backupCrdFile } from '../backup-crd.ts';
import { crdFile } from '../crd.ts';
import type { GoModule } from '../image/etcd/etcd-tools.ts';
import { etcdVariant } from '../image/etcd/variant.ts';
import { fullReference } from '../image/image-reference.ts';
import type { ImageMetadata } from '../image/oci-layout.ts';
import { readPins, SHELL_PACKAGES } from '../image/pinned-packages.ts';
import { namespaceObject, operatorObjects } from '../operator-manifest.ts';
import { userCrdFile } from '../user-crd.ts';
import { billOfMaterials, type ImageContent } from './bill-of-materials.ts';
import { copyChart, packChart } from './chart.ts';
import { releaseNotes } from './release-notes.ts';
import { lastRelease } from './releases.ts';
import { isPodTemplateChangedSince } from './restarts.ts';

const root = path.join(import.meta.dirname, '../..');

/**
 * Writes all files except the images and the checksums.
 * @param work a scratch directory
 */
export async function writeReleaseFiles(
  directory: string,
  work: string,
  image: ImageContent,
  etcdImage: { readonly digest: string; readonly goModules: readonly GoModule[] },
  metadata: ImageMetadata,
): Promise<void> {
  const { repository, version, createdAt } = metadata;
  const write = (name: string, text: string): void => writeFileSync(path.join(directory, name), text);
  const workDirectory = (name: string): string => {
    const made = path.join(work, name);
    mkdirSync(made, { recursive: true });
    return made;
  };

  const tags = [version, `${version}${etcdVariant.suffix}`];
  write('images.txt', tags.map((tag) => `${fullReference(repository, tag)}\n`).join(''));
  const { packages } = readPins();
  const withoutShell = packages.filter(({ name }) => !SHELL_PACKAGES.includes(name));
  write('sbom.cdx.json', billOfMaterials(metadata, image, withoutShell, []));
  write(
    'sbom-etcd.cdx.json',
    billOfMaterials(metadata, { ...image, digest: etcdImage.digest }, packages, etcdImage.goModules),
  );

  const chart = path.join(workDirectory('chart'), 'quorate');
  copyChart(chart, repository);
  // The archive name includes `chart`, because it would otherwise collide with the npm tarball.
  await packChart(
    chart,
    workDirectory('packed-chart'),
    path.join(directory, `quorate-chart-${version}.tgz`),
    createdAt,
  );
  await packChart(
    path.join(root, 'charts/quorate-cluster'),
    workDirectory('packed-cluster-chart'),
    path.join(directory, `quorate-cluster-${version}.tgz`),
    createdAt,
  );
  write('crds.yaml', crdManifest(version));
  write('operator.yaml', operatorManifest(chart, version));

  const isTemplateChanged = await isPodTemplateChangedSince(lastRelease.commit, workDirectory('last-release'));
  const changelog = readFileSync(path.join(root, 'CHANGELOG.md'), 'utf8');
  write('release-notes.md', releaseNotes({ version, lastVersion: lastRelease.version, isTemplateChanged, changelog }));
}

/** The CRDs have their own file, because deleting a CRD deletes all its objects. */
function crdManifest(version: string): string {
  const head = `# The RaftCluster, RaftBackup and RaftUser CRDs of Quorate ${version}. Deleting them deletes every RaftCluster.
#
#   kubectl apply --server-side -f crds.yaml
`;
  const crds = [crdFile, backupCrdFile, userCrdFile].map(
    (file) => `---\n${readFileSync(path.join(root, file), 'utf8')}`,
  );
  return `${head}${crds.join('')}`;
}

function operatorManifest(chart: string, version: string): string {
  const head = `# Installs the Quorate ${version} operator for all namespaces. It needs the CRDs:
#
#   kubectl apply --server-side -f crds.yaml -f operator.yaml
---
`;
  return `${head}${namespaceObject}${operatorObjects(chart)}`;
}
