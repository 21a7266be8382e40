/** Asks Go, OpenSSL and Quorate about a chain. Each returns its reason for rejecting the chain, or null. */
import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { duplexPair } from 'node:stream';
import { connect, createSecureContext, createServer, type SecureContextOptions, type TLSSocket } from 'node:tls';
import { certificatesIn, trusted } from '../../../node/transport/tls/pem-certificates.ts';
import {
  contextOptions,
  policyProblem,
  type TlsPolicy,
  takePresentedChain,
} from '../../../node/transport/tls/tls-policy.ts';
import { TrustedCas } from '../../../node/transport/tls/x509/verify-chain.ts';
import { type Chain, issueChain } from './chains.ts';

export type Verdict = string | null;

export function goVerdicts(chains: readonly Chain[]): Verdict[] {
  const base64 = (list: readonly Buffer[]) => list.map((der) => der.toString('base64'));
  const input = JSON.stringify(
    chains.map(({ plan, trusted, presented }) => ({
      usage: plan.usage,
      trusted: base64(trusted),
      presented: base64(presented),
    })),
  );
  const options = { cwd: import.meta.dirname, input, encoding: 'utf8', maxBuffer: 2 ** 30 } as const;
  return JSON.parse(execFileSync('go', ['run', '.'], options));
}

/** A member refuses to load a CA file with such a certificate, even if no chain needs it. So does etcd. */
export const UNREADABLE = 'Node cannot read a certificate';

/** The verifier alone. */
export function verifierVerdict(
  { plan, trusted, presented }: Chain,
  Verifier: typeof TrustedCas = TrustedCas,
): Verdict {
  let parsed: X509Certificate[][];
  try {
    parsed = [trusted, presented].map((list) => list.map((der) => new X509Certificate(der)));
  } catch {
    return UNREADABLE;
  }
  return new Verifier(parsed[0]!).chainProblem(parsed[1]!, plan.usage, Date.now());
}

/** Node's OpenSSL in a handshake. Like Go, it accepts any CA as a trust anchor, and keys from 1024 bits. */
export function opensslVerdict(chain: Chain): Promise<Verdict> {
  return handshake(
    chain,
    () => ({ ca: pemOf(chain.trusted), allowPartialTrustChain: true, ciphers: 'DEFAULT:@SECLEVEL=1' }),
    ({ authorized, authorizationError }) => (authorized ? null : String(authorizationError)),
  );
}

const policy: TlsPolicy = {
  requireClientCert: true,
  verifyServer: true,
  verifyCallerAddress: false,
  protocol: {},
  allowed: null,
};

/** The decision of `quorate etcd` in a handshake, which combines OpenSSL and the verifier. */
export function memberVerdict(chain: Chain): Promise<Verdict> {
  const cas = () => new TrustedCas(chain.trusted.map((der) => new X509Certificate(der)));
  return handshake(
    chain,
    () => ({ ca: trusted(certificatesIn(Buffer.from(pemOf(chain.trusted)))), ...contextOptions(policy, false) }),
    (socket) => policyProblem(socket, takePresentedChain(socket), chain.plan.usage, policy, cas),
  );
}

const credentialsOf = ({ presented, key }: Chain) => ({
  cert: pemOf(presented),
  key: key.export({ type: 'pkcs8', format: 'pem' }),
});
const ordinary = credentialsOf(issueChain({ usage: 'serverAuth', intermediates: 0, layout: 'usual', changes: [] }));
/** The holder of the chain must be willing to present anything. */
const lenient = { ca: [], ciphers: 'DEFAULT:@SECLEVEL=0' };

async function handshake(
  chain: Chain,
  trust: () => SecureContextOptions,
  decide: (socket: TLSSocket) => Verdict,
): Promise<Verdict> {
  const [clientSide, serverSide] = duplexPair();
  try {
    return await new Promise<Verdict>((resolve, reject) => {
      const holder = { ...credentialsOf(chain), ...lenient };
      const isServer = chain.plan.usage === 'serverAuth';
      const verifier = { ...(!isServer && ordinary), ...trust() };
      const server = createServer({
        ...(isServer ? holder : verifier),
        requestCert: !isServer,
        rejectUnauthorized: false,
        // A server ignores `allowPartialTrustChain`, except in the context for a server name.
        SNICallback: (_name, use) =>
          use(null, !isServer && verifier.allowPartialTrustChain ? createSecureContext(verifier) : undefined),
      });
      const client = connect({
        ...(isServer ? verifier : holder),
        socket: clientSide,
        servername: 'db.test',
        rejectUnauthorized: false,
        checkServerIdentity: () => undefined,
      });
      client.on('error', reject).on('secureConnect', () => isServer && resolve(decide(client)));
      server.on('tlsClientError', reject).on('secureConnection', (socket) => isServer || resolve(decide(socket)));
      server.emit('connection', serverSide);
    });
  } catch (error) {
    return `the handshake failed: ${(error as Error).message}`;
  } finally {
    clientSide.destroy();
    serverSide.destroy();
  }
}

function pemOf(certificates: readonly Buffer[]): string {
  const lines = (der: Buffer) => der.toString('base64').replace(/.{1,64}/g, '$&\n');
  return certificates.map((der) => `-----BEGIN CERTIFICATE-----\n${lines(der)}-----END CERTIFICATE-----\n`).join('');
}
