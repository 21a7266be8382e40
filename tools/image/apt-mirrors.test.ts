import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mirrorsIn, packagesIn } from './apt-mirrors.ts';

test("only the mirrors of the image's Debian release are found, each once", () => {
  const uris = `'http://mirror.example/debian/dists/bookworm/InRelease' mirror_InRelease 0 
'http://mirror.example/debian/dists/bookworm-updates/InRelease' mirror_InRelease 0 
'http://mirror.example/debian/dists/trixie/InRelease' mirror_InRelease 0 
'https://mirror.example/debian-security/dists/bookworm-security/InRelease' mirror_InRelease 0 
'https://ubuntu.example/ubuntu/dists/noble/InRelease' ubuntu_InRelease 0 
`;
  assert.deepEqual(mirrorsIn(uris), ['http://mirror.example/debian', 'https://mirror.example/debian-security']);
});

test('a package is pinned by name, version, architecture, mirror-relative path and hash', () => {
  const hash = 'ab'.repeat(32);
  const line = `'http://mirror.example/debian/pool/main/t/tini/tini_1%3a0.19.0-1%2bb3_arm64.deb' tini_1%3a0.19.0-1+b3_arm64.deb 267204 SHA256:${hash}`;
  assert.deepEqual(packagesIn(`${line}\n${line}\n`, ['http://mirror.example/debian']), [
    {
      name: 'tini',
      version: '1:0.19.0-1+b3',
      architecture: 'arm64',
      path: 'pool/main/t/tini/tini_1%3a0.19.0-1%2bb3_arm64.deb',
      sha256: hash,
    },
  ]);
});
