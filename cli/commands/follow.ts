/** `quorate follow` */

import type { Command } from 'commander';
import type { Client } from '../../client/client.ts';
import { writeStandardError } from '../../platform/process/journal.ts';
import { commandClock } from '../../platform/runtime/clock.ts';
import { UserError } from '../../platform/text/user-error.ts';
import type { Source } from '../../standby/clusters/source.ts';
import { addConnectionOptions, type ConnectionOptions, connect } from '../connection.ts';
import { isConsentTyped } from '../consent.ts';
import { describeFormerSource } from '../follow/former-source.ts';
import {
  addSourceOptions,
  connectionTo,
  credentialsOf,
  type SourceAccessOptions,
  sourceAccessOf,
} from '../follow/source-access.ts';
import { interruption } from '../interruption.ts';
import { Progress, printJson, printMessage } from '../terminal/output.ts';
import { parseEndpoints } from '../terminal/values.ts';
import { warnIfUnknown } from '../unknown-outcome.ts';

type FollowOptions = ConnectionOptions &
  SourceAccessOptions & {
    switchover?: true;
    writersStopped?: true;
    finishSwitchover?: true;
    failover?: true;
    acceptIncomplete?: true;
    allowRecopy?: true;
    yes?: true;
  };

type Run = {
  readonly standby: Client;
  readonly options: FollowOptions;
  readonly progress: Progress;
  readonly onMessage: (text: string) => void;
  readonly signal: AbortSignal;
};

export function define(command: Command): void {
  command
    .argument(
      '[SOURCE]',
      'client URLs of the etcd or Quorate cluster to follow: http://10.0.1.1:2379,…',
      parseEndpoints,
    )
    .option(
      '--switchover',
      'switch over: catch up, compare all keys, stop writes to the source, and promote the standby',
    )
    .option(
      '--writers-stopped',
      'with --switchover: promote without a fence, because you have stopped all writers; a Quorate source is fenced afterward',
    )
    .option(
      '--finish-switchover',
      'only mark a source that an interrupted switchover left fenced as replaced; safe during a failback',
    )
    .option('--failover', 'fail over: promote the standby when its source is lost')
    .option('--accept-incomplete', 'with --failover: promote a standby that has no complete copy')
    .option(
      '--allow-recopy',
      "resume replication that stopped because a cluster may have been restored; overwrites the standby's keys",
    )
    .option('--yes', 'do not ask for confirmation');
  addSourceOptions(command);
  addConnectionOptions(command, '60s').addHelpText(
    'after',
    `
Examples:
  quorate follow http://10.0.1.1:2379 --endpoints http://10.0.0.1:2379                 copy the source and stay up to date
  quorate follow http://10.0.1.1:2379 --endpoints http://10.0.0.1:2379 --switchover    switch over; writes pause briefly

The cluster at --endpoints must be empty. It refuses writes until it is promoted. If you interrupt the command, run it again to resume.
To copy the source, the command needs enough free space in TMPDIR for a snapshot of it.`,
  );
  command.action(run);
}

async function run(endpoints: readonly string[] | undefined, options: FollowOptions): Promise<void> {
  if (options.writersStopped && !options.switchover) throw new UserError('--writers-stopped requires --switchover', 2);
  if (options.acceptIncomplete && !options.failover) throw new UserError('--accept-incomplete requires --failover', 2);
  if (options.switchover && options.failover) throw new UserError('--switchover and --failover exclude each other', 2);
  if (options.allowRecopy && (endpoints !== undefined || options.switchover || options.failover))
    throw new UserError(
      '--allow-recopy only records your consent: run it without a source, --switchover or --failover',
      2,
    );
  if (options.finishSwitchover && (options.switchover || options.failover || options.allowRecopy))
    throw new UserError('--finish-switchover excludes --switchover, --failover and --allow-recopy', 2);
  const context: Run = {
    standby: await connect(options, { allowStandby: true }),
    options,
    progress: new Progress(),
    onMessage: (text) => printMessage(options, text),
    signal: interruption(),
  };
  if (options.allowRecopy) return allowRecopy(context);
  if (options.failover) {
    return endpoints === undefined
      ? failOver(context, null)
      : withSource(context, endpoints, (source) => failOver(context, source));
  }
  if (endpoints === undefined) throw new UserError('name the source: quorate follow http://10.0.1.1:2379', 2);
  await withSource(context, endpoints, (source) =>
    options.finishSwitchover ? finishSwitchover(context, source) : follow(context, source, endpoints),
  );
}

async function follow(
  { standby, options, progress, onMessage, signal }: Run,
  source: Source,
  endpoints: readonly string[],
): Promise<void> {
  const { replicate } = await import('../../standby/replicate.ts');
  const switched = await replicate({
    source,
    standby,
    mode: options.writersStopped ? 'SwitchFrozen' : options.switchover ? 'Switch' : 'Follow',
    connectTimeoutMs: options.timeout,
    clock: commandClock,
    onMessage,
    onWarning: (text) => writeStandardError('warn', `warning: ${text}\n`),
    onProgress: (text) => progress.show(text),
    signal,
  });
  if (switched === null) return;
  const { revision, pauseMs, formerSource } = switched;
  const advice = describeFormerSource(formerSource, endpoints, options.endpoints);
  if (options.json) {
    if (formerSource !== 'Replaced') process.stderr.write(`warning: ${advice}\n`);
    return printJson({ revision, pause_ms: pauseMs === null ? null : Math.round(pauseMs) });
  }
  const pause = pauseMs === null ? '' : `, after a pause of ${Math.round(pauseMs)} ms for writers`;
  onMessage(`the cluster has taken over at revision ${revision}${pause}`);
  onMessage(advice);
}

async function finishSwitchover({ standby, options, onMessage, signal }: Run, source: Source): Promise<void> {
  const { finishSwitchover: finish } = await import('../../standby/fencing/replaced-mark.ts');
  const isMarked = await finish({ source, standby, connectTimeoutMs: options.timeout, clock: commandClock, signal });
  onMessage(
    isMarked
      ? 'the source is marked as replaced'
      : 'nothing was changed: no switchover to this cluster has left a Quorate source fenced',
  );
}

async function failOver({ standby, options, onMessage, signal }: Run, source: Source | null): Promise<void> {
  const { failOver: promote } = await import('../../standby/promotion/failover.ts');
  const confirm = (question: string) => confirmed(question, options);
  const acceptsIncomplete = options.acceptIncomplete === true;
  await warnIfUnknown('the standby may have been promoted: repeat this command to find out, and to finish', () =>
    promote({ standby, source, acceptsIncomplete, confirm, clock: commandClock, onMessage, signal }),
  );
}

async function allowRecopy({ standby, options, onMessage }: Run): Promise<void> {
  const { allowRecopy: allow } = await import('../../standby/replication/allow-recopy.ts');
  await allow(standby, (question) => confirmed(question, options));
  onMessage("quorate follow may now overwrite the standby's keys. This consent expires when the standby is in sync");
}

async function confirmed(question: string, { yes }: FollowOptions): Promise<void> {
  if (!yes && !(await isConsentTyped(question))) throw new UserError('nothing was changed');
}

async function withSource(
  { options, progress }: Run,
  endpoints: readonly string[],
  use: (source: Source) => Promise<void>,
): Promise<void> {
  const { grpcSource } = await import('../../standby/grpc/grpc-source.ts');
  (await import('../../platform/runtime/dns-fallback.ts')).installDnsFallback();
  const access = await sourceAccessOf(options);
  const admin = await connect(connectionTo(endpoints, options.timeout, access));
  const { inScratchDirectory } = await import('../backup/scratch-directory.ts');
  // After SIGINT or SIGTERM, the command must still lift its fence.
  await inScratchDirectory(
    (directory) =>
      use(
        grpcSource({
          endpoints,
          admin,
          credentials: () => credentialsOf(access),
          user: access.user,
          usesClientCertificate: access.cert !== undefined,
          directory,
          onProgress: (text) => progress.show(text),
        }),
      ),
    ['SIGHUP'],
  );
}
