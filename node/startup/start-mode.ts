/** The two ways to start a member, `quorate node` and `quorate etcd`, and what differs between them. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { ConfigError } from '../../platform/process/configuration.ts';
import type { Log } from '../../platform/runtime/log.ts';
import { directFetch } from '../../platform/runtime/proxy/direct-fetch.ts';
import { documentText } from '../../platform/text/utf8.ts';
import { hasJoinMarker, removeJoinMarker, writeJoinMarker } from '../bootstrap/join-marker.ts';
import { openDirectory } from '../bootstrap/open-data-directory.ts';
import { publishMember } from '../bootstrap/publish-member.ts';
import { assertNoRestoreBelow } from '../bootstrap/restored-below.ts';
import { bootstrapsAlone, type Config } from '../config/config.ts';
import { memberDirectoryIn } from '../config/etcd/data-layout.ts';
import type { PeerBootstrap } from '../config/membership.ts';
import { readDirectoryRecord } from '../data-directory/directory-record.ts';
import { systemDisk } from '../data-directory/system-disk.ts';
import type { LocalMember } from '../server/member.ts';
import type { InquiryHandler, TcpNetworkOptions } from '../transport/options.ts';
import type { Addresses } from './addresses.ts';
import { clientCredentials, type MemberTls } from './tls-files.ts';

export type StartMode = {
  /** The directory of the member's own files. */
  readonly directory: string;
  /** etcd's `--initial-cluster*` flags. With them, etcd's log fields and its rules for membership changes apply too. */
  readonly etcdFlags: PeerBootstrap | null;
  /** Called before the member opens its directory. @throws ConfigError */
  readonly prepareBootstrap: (context: StartContext) => Promise<Bootstrap>;
};

export type StartContext = {
  readonly config: Config;
  readonly addresses: Addresses;
  readonly tls: MemberTls;
  readonly log: Log;
  /** Aborted when the process begins to stop. */
  readonly signal: AbortSignal;
  /** Ends the process with this error. */
  readonly fail: (error: unknown) => void;
};

/** Gives a member without data its cluster. */
export type Bootstrap = {
  /** The port that it uses, and that must be open before it runs. */
  readonly port: 'Peer' | 'Client';
  readonly inquiries: InquiryHandler | undefined;
  readonly run: (member: LocalMember, network: TcpNetworkOptions) => Promise<void>;
};

export function startModeOf({ bootstrapMode, dataDir }: Config): StartMode {
  if (bootstrapMode.kind !== 'Peers')
    return { directory: resolve(dataDir), etcdFlags: null, prepareBootstrap: clientBootstrap };
  const directory = memberDirectoryIn(resolve(dataDir));
  return {
    directory,
    etcdFlags: bootstrapMode,
    prepareBootstrap: (context) => peerBootstrap(bootstrapMode, directory, context),
  };
}

export const hasNoData = ({ phase }: LocalMember): boolean => phase.state === 'Parked' && phase.reason === 'NoData';

async function peerBootstrap(flags: PeerBootstrap, directory: string, context: StartContext): Promise<Bootstrap> {
  const { config, addresses, log, signal, fail } = context;
  const { forceNewCluster } = await import('../bootstrap/force-new-cluster.ts');
  await forceNewCluster({
    isSet: config.membership.forceNewCluster,
    path: directory,
    peerAddress: addresses.advertisePeer,
    open: () => openDirectory(directory, config.logArchiveBytes, { log }),
    log,
  });
  const { PeerBootstrapper } = await import('../bootstrap/peer-bootstrap.ts');
  // The same flags bootstrap a cluster or join one, so the check must wait until the peers have responded.
  const bootstrapper = new PeerBootstrapper(flags, log, () => assertNoRestoreBelow(config.dataDir, addresses.name));
  const attributes = { name: addresses.name, clientUrls: [addresses.advertiseClientUrl, ...config.otherClientUrls] };
  const run: Bootstrap['run'] = async (member, network) => {
    await bootstrapper.run(member, network, signal);
    publishMember(member, attributes, log, signal).catch(fail);
  };
  return { port: 'Peer', inquiries: bootstrapper, run };
}

async function clientBootstrap(context: StartContext): Promise<Bootstrap> {
  const { config, addresses } = context;
  const { kind } = addresses.bootstrapMode;
  // Check before the client port opens, because any initial member may then send the bootstrap record.
  if (kind !== 'Wait' && kind !== 'Join' && (await lacksGrant(config.dataDir)))
    await assertNoRestoreBelow(config.dataDir, addresses.name);
  const run: Bootstrap['run'] = (member) =>
    hasNoData(member) ? enterCluster(member, context) : resumeJoin(member, context);
  return { port: 'Client', inquiries: undefined, run };
}

/** An unreadable record may hold a grant. The member reports the cause when it opens the directory. */
function lacksGrant(directory: string): Promise<boolean> {
  return readDirectoryRecord(systemDisk, directory).then(
    (record) => record === null || record.identity.grant.kind === 'None',
    () => false,
  );
}

async function enterCluster(member: LocalMember, context: StartContext): Promise<void> {
  const { dataDir } = context.config;
  const { kind } = context.addresses.bootstrapMode;
  if (kind === 'Join') {
    await writeJoinMarker(dataDir);
    return join(member, context);
  }
  await removeJoinMarker(dataDir);
  if (kind !== 'Wait') await autoBootstrap(member, context);
}

async function resumeJoin(member: LocalMember, context: StartContext): Promise<void> {
  const { config, addresses, log } = context;
  if (!(await hasJoinMarker(config.dataDir))) return;
  const status = await member.status();
  if (status.state === 'Parked') return;
  if (status.state === 'Joining' || status.role === 'Learner') {
    if (addresses.bootstrapMode.kind === 'Join') return join(member, context);
    log('warn', 'join_abandoned', {
      message: `--join is no longer set; to make this member a voter, run quorate member promote ${status.name}`,
    });
  }
  await removeJoinMarker(config.dataDir);
}

async function join(member: LocalMember, context: StartContext): Promise<void> {
  const hasJoined = await autoBootstrap(member, context);
  // After a refusal, an administrator may add this member, and intend it as a learner.
  const wasRefused = !context.signal.aborted && hasNoData(member);
  if (hasJoined || wasRefused) await removeJoinMarker(context.config.dataDir);
}

/**
 * Returns whether it succeeded.
 * @throws ConfigError if the bootstrap settings are invalid, so that the process supervisor notices
 */
async function autoBootstrap(member: LocalMember, context: StartContext): Promise<boolean> {
  const { addresses, log, signal } = context;
  try {
    if (bootstrapsAlone(addresses.bootstrapMode))
      await (await import('../bootstrap/bootstrap-alone.ts')).bootstrapAlone(member);
    else await enterThroughClientPorts(context);
    return true;
  } catch (error) {
    if (signal.aborted) return false;
    if (error instanceof ConfigError) throw error;
    log('error', 'bootstrap_failed', { message: error instanceof Error ? error.message : String(error) });
    return false;
  }
}

async function enterThroughClientPorts({
  config,
  addresses,
  tls: { clientTls },
  log,
  signal,
}: StartContext): Promise<void> {
  // Load the module lazily, because the client and its fetch account for a fifth of an idle member's memory.
  const { bootstrapOrJoin } = await import('../bootstrap/auto-bootstrap.ts');
  const fetch =
    clientTls === null
      ? directFetch
      : (await import('../../client/tls.ts')).tlsFetch(() => clientCredentials(clientTls));
  await bootstrapOrJoin({
    bootstrapMode: addresses.bootstrapMode,
    self: addresses.advertiseClientUrl,
    token:
      config.adminTokenFile === null
        ? undefined
        : documentText(readFileSync(config.adminTokenFile), config.adminTokenFile).split('\n')[0]?.trim(),
    fetch,
    log,
    signal,
    onProgress: (progress) => log('info', 'joining', progress),
  });
}
