/** `quorate member` */
import type { Command } from 'commander';
import type { JoinProgress } from '../../client/cluster/join.ts';
import { QuorateError } from '../../client/errors.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { addConnectionOptions, type ConnectionOptions, connect } from '../connection.ts';
import { memberId, nameOf } from '../terminal/members.ts';
import { Progress, printJson, printLines, printWarning } from '../terminal/output.ts';
import { renderTable } from '../terminal/table.ts';
import { parsePositive } from '../terminal/values.ts';
import { warnIfUnknown } from '../unknown-outcome.ts';

type AddOptions = ConnectionOptions & { learner?: true; replace?: number };

const MAY_HAVE_CHANGED = 'the membership may have changed: check with quorate member list';

export function define(command: Command): void {
  command.addHelpText(
    'after',
    `
If the new member has another name and address, "member add --replace" refuses to remove a member that is still running.

Examples:
  quorate member list
  quorate node --name m4 --listen-client 127.0.0.1:2385 --listen-peer 127.0.0.1:2386 --data-dir m4 &
  quorate member add http://127.0.0.1:2385               add the member started above
  quorate member add http://127.0.0.1:2383 --replace 3   replace member 3, which has lost its data
  quorate member remove m4
  quorate member replace-voters m4 m5 m6                 move the cluster to these members`,
  );
  addConnectionOptions(command.command('list').description('List the members and their roles.').action(list));
  addConnectionOptions(
    command
      .command('add')
      .description('Add a running, empty member as a learner, and promote it when it has caught up.')
      .argument('<URL>', "the new member's client URL")
      .option('--learner', 'keep it as a non-voting learner')
      .option('--replace <ID>', 'first remove the member with this ID, which has lost its data', parsePositive)
      .action(add),
  );
  addConnectionOptions(
    command
      .command('promote')
      .description('Promote a learner to a voter.')
      .argument('<MEMBER>', 'member ID or name')
      .action(promote),
  );
  addConnectionOptions(
    command
      .command('remove')
      .description('Permanently remove a member.')
      .argument('<MEMBER>', 'member ID or name')
      .action(remove),
  );
  addConnectionOptions(
    command
      .command('replace-voters')
      .description('Replace the set of voters in one change. Voters that are not listed are removed from the cluster.')
      .argument('<MEMBER...>', 'member IDs or names')
      .action(replaceVoters),
  );
}

async function list(options: ConnectionOptions): Promise<void> {
  const cluster = await (await connect(options)).cluster();
  if (options.json) return printJson(cluster);
  const rows = cluster.members.map(({ id, name, role, peer_address, client_url }) => [
    id,
    name,
    role,
    peer_address,
    client_url ?? null,
  ]);
  printLines(renderTable(['ID', 'NAME', 'ROLE', 'PEER ADDRESS', 'CLIENT URL'], rows));
}

async function add(url: string, options: AddOptions): Promise<void> {
  const { joinCluster } = await import('../../client/cluster/join.ts');
  const client = await connect(options);
  const newMember = client.at(url);
  const { name } = await newMember.status().catch((error: unknown) => {
    if (!(error instanceof QuorateError) || error.code !== 'unreachable') throw error;
    throw new UserError(
      `the new member does not respond; start it before you add it (for quorate etcd, use etcdctl member add): ${error.message}`,
    );
  });
  const progress = new Progress();
  const id = await warnIfUnknown(`${MAY_HAVE_CHANGED}, and repeat this command to resume`, () =>
    joinCluster(client, newMember, {
      replace: options.replace,
      asLearner: options.learner,
      patienceMs: options.timeout,
      onProgress: (step) => progress.show(describe(name, step)),
      onWait: (message) => progress.show(message),
      onWarning: printWarning,
    }),
  );
  progress.done(`${name} has joined as member ${id}`);
  if (options.json) printJson({ id });
}

function describe(name: string, progress: JoinProgress): string {
  switch (progress.step) {
    case 'Removing':
      return `removing member ${progress.id}`;
    case 'Adding':
      return `adding ${name} as a learner`;
    case 'CatchingUp':
      return `${name} is catching up: ${progress.applied} of ${progress.commit} entries`;
    case 'Promoting':
      return `promoting ${name}`;
  }
}

async function promote(member: string, options: ConnectionOptions): Promise<void> {
  const client = await connect(options);
  const cluster = await client.cluster();
  const id = memberId(cluster, member);
  const response = await warnIfUnknown(MAY_HAVE_CHANGED, (call) =>
    client.promoteMember(id, { expected_config_index: cluster.config_index }, call),
  );
  if (options.json) printJson(response);
  else printLines([`${nameOf(cluster, id)} is a voter`]);
}

async function remove(member: string, options: ConnectionOptions): Promise<void> {
  const client = await connect(options);
  const cluster = await client.cluster();
  const id = memberId(cluster, member);
  const response = await warnIfUnknown(MAY_HAVE_CHANGED, (call) =>
    client.removeMember(id, { expected_config_index: cluster.config_index }, call),
  );
  if (options.json) printJson(response);
  else printLines([`removed ${nameOf(cluster, id)}; you can stop its process and delete its data directory`]);
}

async function replaceVoters(members: readonly string[], options: ConnectionOptions): Promise<void> {
  const client = await connect(options);
  const cluster = await client.cluster();
  const voters = members.map((member) => memberId(cluster, member));
  const response = await warnIfUnknown(MAY_HAVE_CHANGED, (call) =>
    client.replaceVoters({ voters, expected_config_index: cluster.config_index }, call),
  );
  if (options.json) return printJson(response);
  const gone = cluster.members.filter(({ id, role }) => role === 'Voter' && !voters.includes(id));
  printLines([
    `the voters are ${voters.map((id) => nameOf(cluster, id)).join(', ')}`,
    ...gone.map(({ id }) => `removed ${nameOf(cluster, id)}; you can stop its process and delete its data directory`),
  ]);
}
