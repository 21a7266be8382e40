/**
 * Simulates the part of the members' API that the operator uses. All members share one socket, and the request's host
 * name selects the member. The members serve bootstrap, status and configuration requests, and have no log, data or users.
 */
import { createServer, type Server } from 'node:http';
import { networkInterfaces } from 'node:os';
import type { ApiBootstrap, ApiCluster, ApiMember } from '../../client/api/membership.ts';
import type { ApiStatus } from '../../client/api/status.ts';
import { ports } from '../../operator/api/names.ts';

export class SimulatedMembers {
  /**
   * The address of all pods. It is a non-loopback address of this machine, because the API server rejects loopback
   * addresses in EndpointSlices.
   */
  readonly address: string;
  readonly #server: Server;
  /** The bootstrap request (cluster ID and initial members) that each member has accepted, by `NAMESPACE/POD`. */
  readonly #accepted = new Map<string, ApiBootstrap>();

  static async start(
    address: string = findNonLoopbackAddress(),
    port: number = ports.client,
  ): Promise<SimulatedMembers> {
    const members = new SimulatedMembers(address);
    await new Promise<void>((resolve, reject) => {
      members.#server.once('error', reject).listen(port, address, resolve);
    });
    return members;
  }

  private constructor(address: string) {
    this.address = address;
    this.#server = createServer((request, response) => {
      const [pod = '', , namespace = ''] = (request.headers.host ?? '').split('.');
      let body = '';
      request.setEncoding('utf8').on('data', (chunk: string) => {
        body += chunk;
      });
      request.on('end', () => {
        const reply = this.#respond(`${request.method} ${request.url?.split('?')[0]}`, namespace, pod, body);
        const status = reply === null ? 503 : 200;
        response
          .writeHead(status, { 'content-type': 'application/json' })
          .end(JSON.stringify(reply ?? { code: 'no_leader', message: 'the cluster is not bootstrapped' }));
      });
    });
    // Like real members, keep idle connections open longer than the operator does.
    this.#server.keepAliveTimeout = 5000;
  }

  /** Whether the member would serve clients. */
  isServing(namespace: string, pod: string): boolean {
    return this.#hasBootstrapped(namespace, this.#accepted.get(`${namespace}/${pod}`));
  }

  async stop(): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve));
    this.#server.closeAllConnections();
    await closed;
  }

  #respond(call: string, namespace: string, pod: string, body: string): object | null {
    const record = this.#accepted.get(`${namespace}/${pod}`);
    switch (call) {
      case 'GET /v1/status':
        return record === undefined ? parked(namespace, pod) : this.#memberStatus(namespace, pod, record);
      case 'GET /v1/cluster':
        return record !== undefined && this.#hasBootstrapped(namespace, record) ? clusterOf(record) : null;
      case 'POST /v1/bootstrap': {
        const accepted = record ?? (JSON.parse(body) as ApiBootstrap);
        this.#accepted.set(`${namespace}/${pod}`, accepted);
        return accepted;
      }
      case 'POST /v3/auth/status':
      case 'POST /v3/auth/user/list':
      case 'POST /v3/auth/role/list':
        return { header: {} };
      case 'GET /v1/limits':
        return { limits: [] };
      default:
        throw new Error(`${call}: not implemented by the simulated members`);
    }
  }

  #memberStatus(namespace: string, pod: string, record: ApiBootstrap): ApiStatus {
    const id = record.founders.find(({ name }) => name === pod)?.id ?? 0;
    const isBootstrapped = this.#hasBootstrapped(namespace, record);
    const isLeader = isBootstrapped && id === 1;
    const position = { commit: 10, applied: 10, last_index: 10, first_index: 1, config_index: 1, term: 2 };
    return {
      ...identityOf(namespace, pod),
      ...position,
      state: 'Member',
      cluster_id: record.cluster_id,
      founding: record,
      member_id: id,
      role: isLeader ? 'Leader' : 'Follower',
      leader: isBootstrapped ? 1 : 0,
      revision: 1,
      members: membersOf(record),
      quorum_critical: false,
      no_space: false,
      ...(isLeader
        ? { peers: record.founders.filter((initialMember) => initialMember.id !== id).map(progressOf) }
        : {}),
    };
  }

  #hasBootstrapped(namespace: string, record: ApiBootstrap | undefined): boolean {
    return record?.founders.every(({ name }) => this.#accepted.has(`${namespace}/${name}`)) ?? false;
  }
}

function findNonLoopbackAddress(): string {
  const address = Object.values(networkInterfaces())
    .flatMap((addresses) => addresses ?? [])
    .find(({ family, internal }) => family === 'IPv4' && !internal)?.address;
  if (address === undefined)
    throw new Error('the simulated members require a non-loopback IPv4 address, and this machine has none');
  return address;
}

function parked(namespace: string, pod: string): ApiStatus {
  return { ...identityOf(namespace, pod), state: 'Parked', reason: 'NoData', message: 'waiting to be bootstrapped' };
}

function identityOf(namespace: string, pod: string) {
  const host = `${pod}.${pod.replace(/-\d+$/, '')}-peers.${namespace}.svc`;
  return {
    name: pod,
    incarnation: Buffer.from(`${namespace}/${pod}`).toString('hex').padStart(32, '0').slice(-32),
    peer_address: `${host}:${ports.peer}`,
    client_url: `http://${host}:${ports.client}`,
    version: '1.0.0',
    format: 1,
    cluster_format: 1,
    uptime_seconds: Math.round(process.uptime()),
  };
}

function membersOf({ founders }: ApiBootstrap): ApiMember[] {
  return founders.map((initialMember) => ({ ...initialMember, role: 'Voter' }));
}

function clusterOf(record: ApiBootstrap): ApiCluster {
  return { cluster_id: record.cluster_id, config_index: 1, members: membersOf(record) };
}

function progressOf({ id }: { readonly id: number }) {
  return { id, match: 10, state: 'Replicate' as const, last_contact_ms: 20, round_trip_ms: 1 };
}
