/** One of the two compared servers, and the administration that scenarios need. */
import assert from 'node:assert/strict';
import { type ClientHttp2Session, connect } from 'node:http2';
import type { Message } from '../../../node/etcd/testing/grpc-client.ts';
import { CLI } from '../../../tools/test-runner/programs-under-test.ts';
import { type CommandLine, etcdCommand, type MemberSpec, peerUrlOf } from '../../harness/member-commands.ts';
import { makeClusterDirectory, ProcessCluster } from '../../harness/process-cluster.ts';
import { until } from '../../harness/until.ts';

type Product = 'etcd' | 'Quorate';

export const PASSWORD = 'secret';
const FLAGS = ['--log-level=fatal', '--bcrypt-cost=4', '--auth-token-ttl=3600', '--strict-reconfig-check=false'];

export class Server {
  readonly product: Product;
  readonly #cluster: ProcessCluster;
  #session: ClientHttp2Session | null = null;
  #rootToken: string | null = null;
  #lastId = 1000;

  static async spawn(product: Product): Promise<Server> {
    const cluster = new ProcessCluster(await makeClusterDirectory(), { logsToFiles: product === 'etcd' });
    await cluster.bootstrap(1, (member, all) => commandOf(product, member, all));
    return new Server(product, cluster);
  }

  private constructor(product: Product, cluster: ProcessCluster) {
    this.product = product;
    this.#cluster = cluster;
  }

  get url(): string {
    return this.#cluster.urls[0]!;
  }

  /** All gRPC calls share one connection, so a call that breaks it fails the later ones. */
  get session(): ClientHttp2Session {
    this.#session ??= connect(this.url);
    return this.#session;
  }

  /** Waits until the server is ready, and adds the users `root` and `guest`, who has no permissions. */
  async setUp(): Promise<void> {
    const hasStarted = async () => (await this.call('maintenance/status'))['storageVersion'];
    await until(`${this.product} to serve`, hasStarted, { retryOnError: true });
    for (const name of ['root', 'guest']) await this.call('auth/user/add', { name, password: PASSWORD });
    await this.call('auth/role/add', { name: 'root' });
    await this.call('auth/user/grant', { user: 'root', role: 'root' });
  }

  /** Both servers get the same sequence. */
  nextId(): number {
    return ++this.#lastId;
  }

  /** Calls the JSON gateway as root. @throws Error if the call fails */
  async call(path: string, request: Message = {}): Promise<Message> {
    const headers: Record<string, string> = this.#rootToken === null ? {} : { authorization: this.#rootToken };
    const response = await this.#post(path, request, headers);
    if (!response.ok) throw new Error(`${path} failed on ${this.product}: ${await response.text()}`);
    return (await response.json()) as Message;
  }

  /** Returns null while authentication is disabled. */
  async logIn(name: string): Promise<string | null> {
    const response = await this.#post('auth/authenticate', { name, password: PASSWORD }, {});
    const { token = null, message } = (await response.json()) as Message;
    if (token === null) assert.match(message, /authentication is not enabled/);
    return token;
  }

  async setAuth(isEnabled: boolean): Promise<void> {
    this.#rootToken = await this.logIn('root');
    if (isEnabled === (this.#rootToken !== null)) return;
    await this.call(isEnabled ? 'auth/enable' : 'auth/disable');
    this.#rootToken = await this.logIn('root');
  }

  /** Returns to the state of the last `setAuth`. */
  restoreAuth(): Promise<void> {
    return this.setAuth(this.#rootToken !== null);
  }

  /** The 7 of etcd 3.7. */
  async minorVersion(): Promise<number> {
    return Number((await this.call('maintenance/status'))['version'].split('.')[1]);
  }

  /** etcd derives a member's ID from its URL and the time in seconds, and rejects the ID of a removed member. */
  async newPeerUrl(): Promise<string> {
    return peerUrlOf(await this.#cluster.allocate());
  }

  /** Returns the learner's ID. */
  async addLearner({ isRunning } = { isRunning: false }): Promise<string> {
    const learner = await this.#cluster.allocate();
    const { member } = await this.call('cluster/member/add', { peerURLs: [peerUrlOf(learner)], isLearner: true });
    if (isRunning) this.#cluster.start(learner, commandOf(this.product, learner, this.#cluster.members));
    return member.ID;
  }

  async removeLearners(): Promise<void> {
    const { members } = await this.call('cluster/member/list');
    for (const { ID, isLearner } of members) if (isLearner) await this.call('cluster/member/remove', { ID });
  }

  remove(): Promise<void> {
    this.#session?.destroy();
    return this.#cluster.remove();
  }

  #post(path: string, request: Message, headers: Record<string, string>): Promise<Response> {
    return fetch(`${this.url}/v3/${path}`, { method: 'POST', body: JSON.stringify(request), headers });
  }
}

function commandOf(product: Product, member: MemberSpec, initialMembers: readonly MemberSpec[]): CommandLine {
  const command = etcdCommand(member, initialMembers, FLAGS);
  return product === 'etcd' ? command : [process.execPath, CLI, ...command];
}
