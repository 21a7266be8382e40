/** Broken rules of the verifier. The comparison with Go must find each of them. */
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { TrustedCas } from '../../../node/transport/tls/x509/verify-chain.ts';

type Bug = readonly [file: string, original: string, replacement: string];

export const injectedBugs: Readonly<Record<string, Bug>> = {
  'any signature is valid': ['verify-chain.ts', 'last.x509.verify(issuer.x509.publicKey)', 'true'],
  'nothing expires': ['verify-chain.ts', 'nowMs > Date.parse(x509.validTo)', 'false'],
  'a leaf may issue certificates': ['verify-chain.ts', "issuer.role !== 'Ca'", 'false'],
  'a path may be one step too long': ['verify-chain.ts', 'isAnchor, depth - 1', 'isAnchor, depth - 2'],
  "a CA's usage is ignored": ['verify-chain.ts', 'return hasUsage ?', 'return hasUsage || isAnchor ?'],
  'only the names of the leaf are constrained': ['verify-chain.ts', 'slice(0, depth)', 'slice(0, Math.min(depth, 1))'],
  'the wrong bit permits signing': ['certificate-fields.ts', 'KEY_CERT_SIGN = 0x04', 'KEY_CERT_SIGN = 0x80'],
  'SHA-1 is strong': ['certificate-fields.ts', '01010[bcd]', '01010[5bcd]'],
  'unknown critical extensions are ignored': ['certificate-fields.ts', 'isCritical && !(id in syntax)', 'false'],
  'a domain matches any suffix': ['name-constraints.ts', 'host === domain ||', 'host.endsWith(domain) ||'],
  'a wildcard evades an exclusion': ['name-constraints.ts', "'*') ? null : false", "'*') ? false : false"],
  'a length may be padded': ['der.ts', 'shortestBytes !== der.length', 'false'],
};

/** Loads a copy of the verifier that has the bug. */
export async function verifierWith([file, original, replacement]: Bug): Promise<typeof TrustedCas> {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-x509-'));
  try {
    cpSync(join(import.meta.dirname, '../../../node/transport/tls/x509'), directory, { recursive: true });
    const parts = readFileSync(join(directory, file), 'utf8').split(original);
    assert.equal(parts.length, 2, `${file} must contain '${original}' once: update test/etcd/x509/injected-bugs.ts`);
    writeFileSync(join(directory, file), parts.join(replacement));
    return (await import(pathToFileURL(join(directory, 'verify-chain.ts')).href)).TrustedCas;
  } finally {
    rmSync(directory, { recursive: true });
  }
}
