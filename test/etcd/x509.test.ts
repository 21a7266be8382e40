// @test {"needs": ["go"]}

/**
 * Compares the certificate verifier of `quorate etcd` with Go's crypto/x509 and with OpenSSL, on generated chains.
 * QUORATE_X509_SEEDS sets the number of random chains, and QUORATE_SEED the first seed.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seed } from '../seed.ts';
import { type Chain, issueChain, randomPlan, systematicPlans } from './x509/chains.ts';
import { injectedBugs, verifierWith } from './x509/injected-bugs.ts';
import { goVerdicts, memberVerdict, opensslVerdict, UNREADABLE, verifierVerdict } from './x509/verdicts.ts';

const seedCount = Number(process.env['QUORATE_X509_SEEDS'] || 500);
assert.ok(Number.isSafeInteger(seedCount) && seedCount >= 0, 'QUORATE_X509_SEEDS must be a number of seeds');

/** The variations that Go accepts and the verifier may reject. Such a chain works only if OpenSSL accepts it. */
const STRICTER_THAN_GO = [
  // The verifier does not evaluate policies.
  /^policy(?:Constraints|Mappings)/,
  // Go cannot use these keys in a handshake either.
  /^key: (?:Ed448|RSA-1016|RSA with a 32-bit exponent)/,
  // Go ignores a restriction that is empty, or in a certificate below version 3.
  /^(?:keyUsage|extendedKeyUsage): none|^version with extensions/,
  // RFC 5280 forbids these encodings.
  /^validity: (?:no seconds|offset)|DNS name in parts/,
  // The verifier does not read or compare unusual names.
  /email '(?:"a"@db\.test|a@)'|^name: DNS '(?:\*a\.db\.test)?'|without a known type/,
  /^(?:subject|issuer): (?:universal|bit string)/,
];

const systematic = systematicPlans();
const random = await Array.fromAsync({ length: seedCount }, (_, n) => randomPlan(seed + n));
const chains = [...systematic, ...random].map(issueChain);
const cases = goVerdicts(chains).map((go, n) => ({
  chain: chains[n]!,
  go,
  verifier: verifierVerdict(chains[n]!),
  seed: n < systematic.length ? null : seed + n - systematic.length,
}));
const rejectedByGo = cases.filter(({ go }) => go !== null);

function assertNone(failures: typeof cases): void {
  const lines = failures.slice(0, 20).map(({ chain, ...rest }) => JSON.stringify({ ...chain.plan, ...rest }));
  assert.ok(failures.length === 0, `${failures.length} of ${cases.length} chains, including:\n${lines.join('\n')}`);
}

function mayBeStricter({ plan: { changes } }: Chain): boolean {
  const names = changes.map(([, variation]) => variation);
  const mayAddToOldVersion = names.length > 1 && names.some((name) => name.startsWith('version:'));
  return mayAddToOldVersion || names.some((name) => STRICTER_THAN_GO.some((pattern) => pattern.test(name)));
}

test('the verifier accepts no chain that Go rejects', () => {
  assert.ok(rejectedByGo.length > cases.length / 4);
  assertNone(rejectedByGo.filter(({ verifier }) => verifier === null));
});

test('the verifier accepts the chains that Go accepts, except for the known differences', (t) => {
  const accepted = cases.filter(({ go }) => go === null);
  const stricter = accepted.filter(({ verifier }) => verifier !== null);
  t.diagnostic(
    `Go accepts ${accepted.length} of ${cases.length} chains; the verifier rejects ${stricter.length} of them`,
  );
  assert.ok(accepted.length > cases.length / 4);
  assertNone(stricter.filter(({ chain, verifier }) => verifier !== UNREADABLE && !mayBeStricter(chain)));
});

test('in a handshake, a member accepts no chain that both Go and OpenSSL reject', async (t) => {
  const [onlyOpenssl, neither]: [typeof cases, typeof cases] = [[], []];
  for (const one of rejectedByGo) {
    if ((await memberVerdict(one.chain)) !== null) continue;
    ((await opensslVerdict(one.chain)) === null ? onlyOpenssl : neither).push(one);
  }
  t.diagnostic(`a member accepts ${onlyOpenssl.length} chains that only OpenSSL accepts`);
  assert.ok(onlyOpenssl.length > 0);
  assertNone(neither);
});

for (const [name, bug] of Object.entries(injectedBugs)) {
  test(`the comparison finds an injected bug: ${name}`, async () => {
    const Broken = await verifierWith(bug);
    assert.ok(rejectedByGo.some(({ chain }) => verifierVerdict(chain, Broken) === null));
  });
}
