/** Runs episodes against a filled cluster, and checks the members and the well-behaved client after each. */
import { until } from '../harness/until.ts';
import { CarelessClient } from './careless/client.ts';
import { CheckedClient } from './checked/client.ts';
import { tablesOf, type User } from './dataset.ts';
import { type Episode, planEpisode } from './episode.ts';
import type { Finding } from './finding.ts';
import { growingResources, MIN_SAMPLES, type Sample } from './growth.ts';
import { ADMIN_TOKEN, type Members } from './members.ts';
import type { SoakOptions } from './options.ts';
import { compact, createScratch, createUsers, deleteScratch, fill } from './populate.ts';
import type { Report } from './report.ts';
import { discoverParameters, type QueryParameters } from './requests/query-parameters.ts';
import { takeSample } from './sample.ts';
import { Session } from './session.ts';

type Setup = {
  readonly options: SoakOptions;
  readonly members: Members;
  readonly report: Report;
  readonly tokens: Readonly<Record<User, string>>;
  readonly parameters: QueryParameters;
  readonly filledRevision: number;
};

const EPISODES_PER_SAMPLE = 8;
/** The first compaction reads the events of all keys, on all members at once. */
const SETUP_TIMEOUT_MS = 300_000;

export async function runSoak(options: SoakOptions, members: Members, report: Report): Promise<void> {
  await members.start(options.checkout);
  const { url } = members.all[0]!;
  using session = await Session.open(url, ADMIN_TOKEN, SETUP_TIMEOUT_MS);
  report.progress(`writing ${options.keys} keys`);
  for (const table of tablesOf(options.keys)) await fill(session, table);
  const filledRevision = Number((await session.call('Maintenance/Status'))['header'].revision);
  const tokens = await createUsers(session);
  const parameters = await discoverParameters(url, tokens);
  report.progress(`filled: ${members.peaksMiB().join('/')} MiB`);
  report.addFindings('the fill', await members.check());
  if (options.keepGoing) members.saveData();
  await members.restartExited();
  await new Soak({ options, members, report, tokens, parameters, filledRevision }).run();
}

function* episodesOf({ minutes, seed, keys, episodes, only = '' }: SoakOptions): Generator<Episode> {
  const endMs = performance.now() + minutes * 60_000;
  for (let at = 0; episodes === undefined ? performance.now() < endMs : at < episodes.length; at++) {
    const episode = planEpisode(seed, episodes?.[at] ?? at + 1, keys);
    const behaviors = episode.behaviors.filter(({ operation }) => operation.name.includes(only));
    if (behaviors.length > 0) yield { ...episode, behaviors };
  }
}

class Soak {
  readonly #setup: Setup;
  /** By member and process, because a restart resets the usage. */
  readonly #samples = new Map<string, Sample[]>();
  #checked: CheckedClient;

  constructor(setup: Setup) {
    this.#setup = setup;
    this.#checked = this.#startCheckedClient();
  }

  async run(): Promise<void> {
    const { options, members, report } = this.#setup;
    const shouldStop = (): boolean => report.hasFindings && !options.keepGoing;
    await this.#untilServing();
    let count = 0;
    for (const episode of episodesOf(options)) {
      const isServing = await this.#runEpisode(episode, ++count % EPISODES_PER_SAMPLE === 0);
      if (shouldStop()) break;
      if (!isServing || !members.areRunning) await this.#recover(episode);
    }
    await this.#checked.stop();
    if (count === 0) throw new Error(`the selected episodes have no operation that matches --only ${options.only}`);
    this.#checkGrowth();
  }

  /** Returns whether the cluster still serves. */
  async #runEpisode(episode: Episode, takesSamples: boolean): Promise<boolean> {
    const { options, members, report, tokens, parameters } = this.#setup;
    const store = { keys: options.keys, revision: this.#checked.watchedRevision };
    const ports = members.all.map(({ port }) => port);
    const target = { ports, localAddress: episode.sourceAddress, tokens, parameters, store };
    const clients = episode.behaviors.map((behavior) => new CarelessClient(behavior, target));
    const findings: Finding[] = [];
    let isServing = true;
    try {
      using root = await Session.open(members.all[0]!.url, tokens.root, SETUP_TIMEOUT_MS);
      await createScratch(root, episode.scratchKeys);
      const signal = AbortSignal.timeout(options.episodeSeconds * 1000);
      await Promise.all(clients.map((client) => client.run(signal)));
      await this.#untilServing();
      for (const client of clients) findings.push(...(await client.checkErrors()));
      await deleteScratch(root);
      if (takesSamples) await this.#takeSamples(root);
    } catch (error) {
      isServing = false;
      if (members.areRunning) findings.push({ kind: 'NoRecovery', detail: (error as Error).message });
    }
    const experience = this.#checked.takeExperience();
    const peaksMiB = members.peaksMiB();
    findings.unshift(...(await members.check()));
    findings.push(...experience.failures.values());
    report.addEpisode({ episode, clients, experience, peaksMiB, findings });
    return isServing;
  }

  /** Restarts members. If that does not help, as in a crash loop, returns to the data from after the fill. */
  async #recover({ number }: Episode): Promise<void> {
    const { members, report } = this.#setup;
    const findings: Finding[] = [];
    try {
      // Members that run but do not serve are still busy with the episode.
      if (members.areRunning) await members.killAll();
      await members.restartExited();
      await this.#untilServing();
    } catch (error) {
      findings.push({ kind: 'NoRecovery', detail: (error as Error).message });
    }
    if (members.areRunning) findings.push(...(await members.check()));
    // Calls fail while a member is down, but the history must stay correct.
    const { failures } = this.#checked.takeExperience();
    findings.push(...[...failures.values()].filter(({ kind }) => kind === 'HistoryViolated'));
    if (findings.length === 0) return;
    report.progress('a restart did not help; restoring the data');
    report.addFindings(`the restart after episode ${number}`, findings);
    await this.#checked.stop();
    await members.restoreData();
    this.#checked = this.#startCheckedClient();
    await this.#untilServing();
    this.#checked.takeExperience();
  }

  #startCheckedClient(): CheckedClient {
    const { members, tokens, filledRevision } = this.#setup;
    return new CheckedClient({ urls: members.all.map(({ url }) => url), token: tokens.checked, filledRevision });
  }

  async #untilServing(): Promise<void> {
    const hasProgressed = this.#checked.expectProgress();
    await until('every member to serve the well-behaved client', () => {
      if (!this.#setup.members.areRunning) throw new Error('a member exited');
      return hasProgressed();
    });
  }

  async #takeSamples(root: Session): Promise<void> {
    const { members, tokens, report } = this.#setup;
    await this.#untilServing();
    await compact(root, this.#checked.watchedRevision);
    for (const member of members.all) {
      const name = `${member.name} (process ${member.process.pid})`;
      const sample = await takeSample(member, tokens.root);
      report.progress(`${name}: ${JSON.stringify(sample)}`);
      this.#samples.set(name, [...(this.#samples.get(name) ?? []), sample]);
    }
  }

  #checkGrowth(): void {
    const { report } = this.#setup;
    for (const [name, samples] of this.#samples) {
      const verdict = samples.length < MIN_SAMPLES ? ', too few to check for growth' : '';
      report.progress(`${name}: ${samples.length} samples${verdict}`);
      const details = growingResources(samples).map(
        (resource) => `${resource}: ${samples.map((sample) => sample[resource]).join(' ')}`,
      );
      report.addFindings(
        name,
        details.map((detail) => ({ kind: 'KeepsGrowing', detail })),
      );
    }
  }
}
