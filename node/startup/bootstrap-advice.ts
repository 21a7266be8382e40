/** The advice that a member without data adds to its status and its log. */
import { bootstrapsAlone, type Config } from '../config/config.ts';
import type { Addresses } from './addresses.ts';

const LOOPBACK_HOST = /^(?:localhost|::1|127(?:\.\d+){3})$/;

export function bootstrapAdvice(config: Config, { bootstrapMode, listeners }: Addresses): string | null {
  const { kind } = bootstrapMode;
  // The operator sets a preStop key on every member, and bootstraps them itself. `quorate etcd` has other flags.
  if (config.prestopKey !== null || kind === 'Peers') return null;
  const start = kind === 'Wait' ? 'for a new single-member cluster, start it with --bootstrap-expect 1' : null;
  const { at } = listeners.client[0]!;
  if (!('host' in at && LOOPBACK_HOST.test(at.host))) return start;

  const loopback = 'it listens only on loopback, which other machines and containers cannot reach';
  // Other members call the advertised URL, so localhost suits only a single member.
  if (kind !== 'Wait' && !bootstrapsAlone(bootstrapMode)) return loopback;
  const url = `${config.clientTls === null ? 'http' : 'https'}://localhost:${at.port}`;
  const publish = `in a container, add --listen-client 0.0.0.0:${at.port} --advertise-client-url ${url}`;
  return [start ?? [], `${loopback}: ${publish}`].flat().join('; ');
}
