import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { issue, makeCa } from '../../node/transport/testing/certificates.ts';
import type { TlsPaths } from '../../test/harness/member-commands.ts';

/** Issues the certificate that all members of a benchmark present. */
export async function makeCertificates(): Promise<TlsPaths> {
  const directory = await mkdtemp(join(tmpdir(), 'tls-'));
  const files = {
    certPath: join(directory, 'tls.crt'),
    keyPath: join(directory, 'tls.key'),
    caPath: join(directory, 'ca.crt'),
    allowedNames: null,
  };
  await issue(await makeCa('bench'), files, ['127.0.0.1', 'localhost']);
  return files;
}
