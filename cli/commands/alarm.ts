/** `quorate alarm` */
import { Argument, type Command } from 'commander';
import type { ApiMember } from '../../client/api/membership.ts';
import { createClient } from '../../client/client.ts';
import { type Alarm, AlarmApi } from '../../client/gateway/alarm-api.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { addConnectionOptions, type ConnectionOptions, clientOptions } from '../connection.ts';
import { printJson, printLines } from '../terminal/output.ts';
import { renderTable } from '../terminal/table.ts';

const REMEDIES: Readonly<Record<Alarm['alarm'], string>> = {
  NOSPACE: 'free disk space, or shrink the store below its backend quota',
  CORRUPT: 'replace the members whose data differs',
};

export function define(command: Command): void {
  command.addHelpText(
    'after',
    `
  CORRUPT  a member's data differs from that of a quorum; ID 0 means that no quorum agrees
  NOSPACE  a member has reached its backend quota, or its disk is nearly full

Fix the cause first, or the alarm returns. The alarm of a nearly full disk cannot be disarmed, and clears automatically.

Examples:
  quorate alarm list
  quorate alarm disarm NOSPACE`,
  );
  addConnectionOptions(command.command('list').description('List the active alarms.').action(list));
  addConnectionOptions(
    command
      .command('disarm')
      .description('Disarm alarms, so that the cluster accepts writes again. Exits with 1 if one of them stays active.')
      .addArgument(new Argument('[TYPE]', 'type of the alarms to disarm (default: all)').choices(Object.keys(REMEDIES)))
      .action(disarm),
  );
}

async function list(options: ConnectionOptions): Promise<void> {
  const { api, members } = await connectToAlarms(options);
  const alarms = await api.list();
  print('ALARM', alarms, members, options);
  if (alarms.length === 0) process.stderr.write('no alarm is active\n');
}

async function disarm(type: Alarm['alarm'] | undefined, options: ConnectionOptions): Promise<void> {
  const { api, members } = await connectToAlarms(options);
  const listSelected = async () => (await api.list()).filter(({ alarm }) => type === undefined || alarm === type);
  const selected = await listSelected();
  for (const alarm of selected) await api.disarm(alarm);
  const active = await listSelected();
  const isDisarmed = (one: Alarm) =>
    !active.some(({ alarm, memberID }) => alarm === one.alarm && memberID === one.memberID);
  print('DISARMED', selected.filter(isDisarmed), members, options);
  if (active[0] !== undefined) {
    const { alarm, member_id } = describe(active[0], members);
    throw new UserError(`the ${alarm} alarm of member ${member_id} is still active: ${REMEDIES[alarm]}`);
  }
  if (selected.length === 0) process.stderr.write('no alarm to disarm\n');
}

async function connectToAlarms(options: ConnectionOptions): Promise<{ api: AlarmApi; members: readonly ApiMember[] }> {
  const settings = await clientOptions(options);
  return { api: new AlarmApi(settings), members: (await createClient(settings).cluster()).members };
}

function print(
  heading: string,
  alarms: readonly Alarm[],
  members: readonly ApiMember[],
  { json }: ConnectionOptions,
): void {
  const described = alarms.map((alarm) => describe(alarm, members));
  const rows = described.map(({ alarm, member_id, name }) => [alarm, member_id, name]);
  if (json) printJson({ alarms: described });
  else if (rows.length > 0) printLines(renderTable([heading, 'ID', 'NAME'], rows));
}

/** Uses the IDs of `quorate member list`. After an import, the etcd API shows other IDs. */
function describe(
  { alarm, memberID = '0' }: Alarm,
  members: readonly ApiMember[],
): { alarm: Alarm['alarm']; member_id: number; name: string | null } {
  const member = members.find(
    ({ id, etcd_id }) => BigInt(etcd_id === undefined ? id : `0x${etcd_id}`) === BigInt(memberID),
  );
  return { alarm, member_id: member?.id ?? Number(memberID), name: member?.name ?? null };
}
