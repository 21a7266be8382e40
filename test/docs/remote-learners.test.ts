/** Runs the commands of docs/guides/remote-learners.md, with a single voter as the first region. */
import { test } from 'node:test';
import { type Client, createClient } from '../../client/client.ts';
import { type Program, start } from '../cli/testing/program.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { assertPrints, linesOf } from './console-lines.ts';
import { Loopback, shellIn } from './loopback.ts';
import type { Shell } from './shell.ts';

const PAGE = 'docs/guides/remote-learners.md';

class Regions implements AsyncDisposable {
  readonly #loopback: Loopback;
  readonly #directory: string;
  readonly #members = new AsyncDisposableStack();
  readonly shell: Shell;

  constructor(loopback: Loopback, directory: string) {
    this.#loopback = loopback;
    this.#directory = directory;
    this.shell = shellIn(directory);
  }

  /** Starts a member with a command from the page, and waits until it responds. */
  async start(line: string): Promise<{ readonly program: Program; readonly client: Client }> {
    const args = this.#loopback.exchange(line).split(/ +/).slice(1);
    const name = args[args.indexOf('--name') + 1];
    const program = this.#members.use(start(args, { env: { QUORATE_DATA_DIR: `${this.#directory}/${name}` } }));
    const client = createClient({
      endpoints: [`http://${args[args.indexOf('--listen-client') + 1]}`],
      timeoutMs: 60_000,
    });
    await client.status();
    return { program, client };
  }

  /** Runs the commands of a section. */
  async type(heading: string): Promise<void> {
    for (const line of linesOf(PAGE, heading))
      assertPrints(line, await this.shell.run(this.#loopback.exchange(line.text)));
  }

  /** Adds the learner with this number, using the page's commands for m4. */
  async addLearner(number: number): Promise<Client> {
    const [starts, adds] = linesOf(PAGE, 'Add a learner').map(({ text }) =>
      text.replaceAll('m4', `m${number}`).replaceAll('10.1.0.4', `10.1.0.${number}`),
    );
    const { client } = await this.start(starts!);
    await this.shell.run(this.#loopback.exchange(adds!));
    return client;
  }

  /** Starts the first region's voter, and writes a key. */
  async startFirst(): Promise<Program> {
    const address = '10.0.0.1:2379';
    const { program } = await this.start(
      `quorate node --name m1 --listen-client ${address} --listen-peer 10.0.0.1:2380 --initial-cluster m1=http://${address}`,
    );
    await this.shell.run(this.#loopback.exchange(`export QUORATE_ENDPOINTS=http://${address}`));
    await this.shell.run('quorate put greeting hello --timeout 1m');
    return program;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#members.disposeAsync();
  }
}

test('a remote learner joins, and recovers the cluster after the voters are lost', async () => {
  await using directory = await temporaryDirectory();
  await using regions = new Regions(await Loopback.reserve(4), directory.path);
  const first = await regions.startFirst();
  const learner = await regions.addLearner(4);
  first.child.kill('SIGKILL');
  await first.ended;
  await until('the learner to lose its leader', async () => (await learner.status()).leader === 0);
  await regions.type('Recover after losing the voters');
});

test('three learners in another region become the voters in one change', async () => {
  await using directory = await temporaryDirectory();
  await using regions = new Regions(await Loopback.reserve(6), directory.path);
  await regions.startFirst();
  for (const number of [4, 5, 6]) await regions.addLearner(number);
  await regions.type('Move a cluster to another region');
});
