/** `quorate health` */
import type { Command } from 'commander';
import type { Client } from '../../client/client.ts';
import { QuorateError } from '../../client/errors.ts';
import { addConnectionOptions, type ConnectionOptions, connect, defaultEndpoints } from '../connection.ts';
import { roleOf } from '../members-view.ts';
import { printJson, printLines } from '../terminal/output.ts';

export function define(command: Command): void {
  addConnectionOptions(
    command
      .addHelpText(
        'after',
        `
A liveness check for supervisors such as Docker and Docker Compose. The exit code is 0 if the member responds, even while
it waits for the cluster to bootstrap or to elect a leader. To check the whole cluster, use quorate status.

Examples:
  quorate health
  quorate health --endpoints http://10.0.0.1:2379`,
      )
      .action(health),
  );
}

async function health(options: ConnectionOptions, command: Command): Promise<void> {
  const isChosen = command.getOptionValueSource('endpoints') !== 'default';
  const client = await connect(isChosen ? options : { ...options, endpoints: defaultEndpoints.slice(0, 1) });
  const responses = await Promise.allSettled(client.endpoints.map((endpoint) => probe(client, endpoint)));
  const statuses = responses.flatMap((response) => (response.status === 'fulfilled' ? [response.value] : []));
  const failures = responses.flatMap((response) => (response.status === 'rejected' ? [response.reason as Error] : []));
  if (options.json) printJson(statuses.map((status) => ({ name: status.name, state: status.state })));
  else printLines(statuses.map((status) => `${status.name} lives (${status.role})`));
  if (failures.length === 0) return;
  const reasons = failures.map(({ message }) => message.replace(/^no member answered: /, ''));
  const who = statuses.length === 0 ? 'no member' : 'not every member';
  throw new QuorateError('unreachable', `${who} answered: ${reasons.join('; ')}`);
}

async function probe(client: Client, endpoint: string): Promise<{ name: string; state: string | null; role: string }> {
  try {
    const status = await client.at(endpoint).status();
    return { name: status.name, state: status.state, role: roleOf(status) };
  } catch (error) {
    // With authentication, `quorate etcd` shows its status only to users. Its refusal still shows that it is alive.
    if (!(error instanceof QuorateError) || error.code !== 'unauthenticated') throw error;
    return { name: endpoint, state: null, role: 'its role requires a valid --user' };
  }
}
