/** Plans certificate chains, and issues them. */
import type { KeyObject } from 'node:crypto';
import type { Usage } from '../../../node/transport/tls/x509/verify-chain.ts';
import fc from '../../fast-check.ts';
import { der, extension, inDays, integer, nameOf, sequence, TRUE } from './encode.ts';
import { type Fields, issue, keysOf } from './issue.ts';
import { nameVariations, variations } from './variations.ts';

/** The spare is a second certificate for the leaf's issuer, as after a renewal. A valid chain does not need it. */
const POSITIONS = ['leaf', 'issuer', 'root', 'spare'] as const;

type Change = readonly [position: (typeof POSITIONS)[number], variation: string];
type Files = { readonly trusted: readonly Buffer[]; readonly presented: readonly Buffer[] };

/** Each layout divides the certificates, from the leaf to the root, between the CA file and the handshake. */
const layouts = {
  usual: (all) => ({ trusted: all.slice(-1), presented: all.slice(0, -1) }),
  'the root is presented': (all) => ({ trusted: all.slice(-1), presented: all }),
  'reverse order': (all) => ({ trusted: all.slice(-1), presented: [all[0]!, ...all.slice(1).reverse()] }),
  'no intermediates': (all) => ({ trusted: all.slice(-1), presented: all.slice(0, 1) }),
  'all CAs are trusted': (all) => ({ trusted: all.slice(1), presented: all.slice(0, 1) }),
  'the issuer is trusted': (all) => ({ trusted: all.slice(1, 2), presented: all.slice(0, -1) }),
  'the leaf is trusted': (all) => ({ trusted: all.slice(0, 1), presented: all.slice(0, -1) }),
  'another CA is trusted': (all) => ({ trusted: [issue(stranger, stranger)], presented: all }),
} satisfies Record<string, (all: readonly Buffer[]) => Files>;

export type Plan = {
  readonly usage: Usage;
  readonly intermediates: number;
  readonly layout: keyof typeof layouts;
  readonly changes: readonly Change[];
};

export type Chain = Files & { readonly plan: Plan; readonly key: KeyObject };

function ordinary(name: string): Fields {
  return {
    version: der(0xa0, integer(2)),
    serial: integer(1),
    subject: nameOf(der(0x0c, name)),
    notBefore: inDays(-9),
    notAfter: inDays(9),
    keyType: 'P-256',
    keyOwner: name,
    extensions: name === 'leaf' ? {} : { '2.5.29.19': extension('2.5.29.19', sequence(TRUE), TRUE) },
    hash: 'sha256',
  };
}

const stranger: Fields = { ...ordinary('root'), keyOwner: 'stranger' };

export function issueChain(plan: Plan): Chain {
  const names = ['leaf', ...Array.from({ length: plan.intermediates }, (_, n) => `intermediate ${n}`), 'root'];
  const path = names.map(ordinary);
  const issuerOf = (depth: number): Fields => path[depth + 1] ?? path[depth]!;
  const spare = { ...ordinary(names[1]!), serial: integer(2) };
  for (const [position, variation] of plan.changes) {
    const depth = position === 'leaf' ? 0 : position === 'root' ? path.length - 1 : 1;
    variations[variation]!(position === 'spare' ? spare : path[depth]!, issuerOf(depth));
  }
  const { trusted, presented } = layouts[plan.layout](path.map((fields, depth) => issue(fields, issuerOf(depth))));
  const spares = plan.changes.some(([position]) => position === 'spare') ? [issue(spare, issuerOf(1))] : [];
  return { plan, trusted, presented: presented.toSpliced(1, 0, ...spares), key: keysOf(path[0]!).privateKey };
}

/** Every variation in every position, and every name under the constraints of its type and under one of another type. */
export function systematicPlans(): Plan[] {
  const single = Object.keys(variations).flatMap((name) => POSITIONS.map((position): Change[] => [[position, name]]));
  const pairs = nameVariations.flatMap(({ names, constraints }) =>
    [...Object.keys(constraints), "exclude: DNS 'a.db.test'", 'exclude: IP 0a000000/ff000000'].flatMap((constraint) =>
      Object.keys(names).map((name): Change[] => [
        ['root', constraint],
        ['leaf', name],
      ]),
    ),
  );
  const namedIssuer: Change[] = [
    ['root', "exclude: DNS 'db.test'"],
    ['issuer', "name: DNS 'db.test'"],
  ];
  const planOf =
    (layout: Plan['layout']) =>
    (changes: Change[], n: number): Plan => ({
      usage: n % 3 === 0 ? 'serverAuth' : 'clientAuth',
      intermediates: 1,
      layout,
      changes,
    });
  return [
    ...[...single, ...pairs, namedIssuer].map(planOf('usual')),
    ...single.filter(([change]) => change![0] === 'issuer').map(planOf('the issuer is trusted')),
  ];
}

/** Each seed gives one plan. */
export async function randomPlan(seed: number): Promise<Plan> {
  const change = fc.tuple(fc.constantFrom(...POSITIONS), fc.constantFrom(...Object.keys(variations)));
  const plan = fc.record({
    usage: fc.constantFrom('serverAuth', 'clientAuth'),
    intermediates: fc.nat(3),
    layout: fc.constantFrom(...(Object.keys(layouts) as Plan['layout'][])),
    changes: fc.array(change, { maxLength: 3 }),
    // OpenSSL rejects this usage, which leaves the decision to Quorate's verifier.
    hasAnyUsage: fc.boolean(),
  });
  const { hasAnyUsage, changes, ...shape } = (await fc.sample(fc.noBias(plan), { seed, numRuns: 1 }))[0]!;
  return { ...shape, changes: hasAnyUsage ? [['leaf', 'extendedKeyUsage: any'], ...changes] : changes };
}
