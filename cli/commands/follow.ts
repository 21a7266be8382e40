/** `quorate follow` */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Command } from 'commander';
import type { Client } from '../../client/client.ts';
import { addConnectionOptions, type ConnectionOptions, connect } from '../connection.ts';
import { isConsentTyped } from '../consent.ts';
import { formerSource } from '../follow/former-source.ts';
import {
  addSourceOptions,
  connectionTo,
  credentialsOf,
  type SourceAccess,
  type SourceAccessOptions,
  sourceAccessOf,
} from '../follow/source-access.ts';
import { interruption } from '../interruption.ts';
import { Progress, printJson, printLines } from '../output.ts';
import { UserError } from '../user-error.ts';
import { parseEndpoints } from '../values.ts';

type FollowOptions = ConnectionOptions &
  SourceAccessOptions & { switch?: true; frozen?: true; withoutSource?: true; yes?: true };

export function define(command: Command): void {
  command
    .argument('[SOURCE]', 'client URLs of the etcd, or of the other cluster: http://10.0.1.1:2379,…', parseEndpoints)
    .option('--switch', 'once it has caught up: compare all keys, stop writes to the source, and take over')
    .option('--frozen', 'with --switch: nobody writes to the source any more')
    .option('--without-source', 'the source is lost: go on with what has come of it')
    .option('--yes', 'do not ask');
  addSourceOptions(command);
  addConnectionOptions(command, '60s').addHelpText(
    'after',
    `
Examples:
  quorate follow http://10.0.1.1:2379 --endpoints http://10.0.0.1:2379             copy, and stay up to date
  quorate follow http://10.0.1.1:2379 --endpoints http://10.0.0.1:2379 --switch    take over, with a pause of a second

The cluster must be a new one. It takes no other writes until it has taken over. What was begun goes on when this is run again. A copy
needs room for a snapshot of the source in TMPDIR.`,
  );
  command.action(follow);
}

async function follow(endpoints: readonly string[] | undefined, options: FollowOptions): Promise<void> {
  const cluster = await connect(options);
  const news = (text: string): void => (options.json ? printJson({ message: text }) : printLines([text]));
  const signal = interruption();
  if (options.withoutSource) return goOnAlone(cluster, endpoints, options, news, signal);
  if (endpoints === undefined) throw new UserError('name the source: quorate follow http://10.0.1.1:2379', 2);
  if (options.frozen && !options.switch) throw new UserError('--frozen goes with --switch', 2);

  const [{ Source }, { follow: followSource }, { byAlarm, byFollowing }] = await Promise.all([
    import('../../follow/source.ts'),
    import('../../follow/follow.ts'),
    import('../../follow/freezers.ts'),
  ]);
  const access = await sourceAccessOf(options);
  const source = new Source({ endpoints, credentials: () => credentialsOf(access), user: access.user });
  const other = await quorateAt(endpoints, options.timeout, access);
  const freezer = other === null ? byAlarm(source) : byFollowing(other, await idOf(cluster));
  const progress = new Progress();
  const directory = await mkdtemp(join(tmpdir(), 'quorate-follow-'));
  try {
    const switched = await followSource({
      source,
      cluster,
      directory,
      takeOver: options.switch ? { freezer: options.frozen ? null : freezer } : null,
      news,
      onProgress: (text) => progress.show(text),
      signal,
    });
    if (switched === null) return;
    const { revision, pauseMs } = switched;
    if (options.json) return printJson({ revision, pause_ms: Math.round(pauseMs) });
    news(`the cluster has taken over at revision ${revision}, after a pause of ${Math.round(pauseMs)} ms for writers`);
    const kind = options.frozen ? 'LeftAlone' : other === null ? 'Etcd' : 'Quorate';
    news(formerSource(kind, endpoints, options.endpoints));
  } finally {
    source.close();
    await rm(directory, { recursive: true, force: true });
  }
}

/** Takes over from a source that is lost. Where that comes back, it must not go on beside this cluster: it is told as soon as it answers. */
async function goOnAlone(
  cluster: Client,
  endpoints: readonly string[] | undefined,
  options: FollowOptions,
  news: (text: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const question = 'What the source did last may be missing, and is lost then. Let the cluster go on without it?';
  if (!options.yes && !(await isConsentTyped(question))) throw new UserError('nothing was changed');
  const { takeOverAlone, fence } = await import('../../follow/without-source.ts');
  const { revision, lastRevision } = await takeOverAlone(cluster);
  news(
    lastRevision === null
      ? 'the cluster has gone on without its source already'
      : `the cluster goes on from revision ${lastRevision} of the source, and its own begin after ${revision}`,
  );
  if (endpoints === undefined) return;
  const other = await connect(connectionTo(endpoints, options.timeout, await sourceAccessOf(options)));
  news(
    'waiting for the source, which must not take writes when it comes back: end this with Ctrl-C where it never will',
  );
  const reached = await fence(other, await idOf(cluster), signal);
  if (reached === null) return;
  const lost =
    lastRevision === null ? '' : `. ${Math.max(0, reached - lastRevision)} of its revisions are not in this cluster`;
  news(`the former source is back, and takes no writes any more${lost}`);
}

async function idOf(cluster: Client): Promise<string> {
  return (await cluster.cluster()).cluster_id;
}

/** A client of the source where that is a Quorate, which says so; null for an etcd. */
async function quorateAt(endpoints: readonly string[], timeout: number, access: SourceAccess): Promise<Client | null> {
  const client = await connect(connectionTo(endpoints, timeout, access));
  const version = await client.version();
  return version.quorate === undefined ? null : client;
}
