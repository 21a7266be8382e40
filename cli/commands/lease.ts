/** `quorate lease` */
import type { Command } from 'commander';
import { UserError } from '../../platform/text/user-error.ts';
import { addConnectionOptions, type ConnectionOptions, connect } from '../connection.ts';
import { interruption } from '../interruption.ts';
import { printJson, printLines } from '../terminal/output.ts';
import { printable } from '../terminal/printable.ts';
import { renderTable } from '../terminal/table.ts';
import { parseLease, parsePositive } from '../terminal/values.ts';
import { warnIfUnknown } from '../unknown-outcome.ts';

export function define(command: Command): void {
  command.addHelpText(
    'after',
    `
Examples:
  quorate lease grant 30                          prints the lease ID
  quorate put session/me here --lease 1234
  quorate lease keep-alive 1234                   renews the lease until Ctrl-C
  quorate lease revoke 1234                       deletes its keys immediately`,
  );
  addConnectionOptions(
    command
      .command('grant')
      .description('Grant a lease.')
      .argument('<SECONDS>', 'time to live (TTL)', parsePositive)
      .option('--id <ID>', 'use this lease ID instead of a generated one', parseLease)
      .action(grant),
  );
  addConnectionOptions(
    command
      .command('keep-alive')
      .description('Renew a lease until Ctrl-C.')
      .argument('<ID>', '', parseLease)
      .option('--once', 'renew the lease once and exit')
      .action(keepAlive),
  );
  addConnectionOptions(
    command
      .command('revoke')
      .description('Revoke a lease and delete its keys.')
      .argument('<ID>', '', parseLease)
      .action(revoke),
  );
  addConnectionOptions(
    command
      .command('status')
      .description('Show the remaining TTL and the keys of a lease.')
      .argument('<ID>', '', parseLease)
      .action(status),
  );
  addConnectionOptions(command.command('list').description('List all leases.').action(list));
}

async function grant(seconds: number, options: ConnectionOptions & { id?: string }): Promise<void> {
  const client = await connect(options);
  const { id, ttlSeconds } = await client.grantLease(seconds, { id: options.id });
  if (options.json) return printJson({ id, ttl_seconds: ttlSeconds });
  if (ttlSeconds !== seconds) process.stderr.write(`quorate: the TTL was raised to the minimum of ${ttlSeconds} s\n`);
  printLines([id]);
}

async function keepAlive(id: string, options: ConnectionOptions & { once?: true }): Promise<void> {
  const client = await connect(options);
  const show = (ttlSeconds: number) =>
    options.json ? printJson({ id, ttl_seconds: ttlSeconds }) : printLines([`renewed for ${ttlSeconds} s`]);
  const sentAtMs = performance.now();
  const { ttlSeconds } = await client.keepAlive(id);
  show(ttlSeconds);
  if (options.once) return;
  const { HeldLease } = await import('../../client/leases/lease.ts');
  const lease = new HeldLease(
    {
      revokeLease: async () => undefined,
      keepAlive: async (...renewal) => {
        const response = await client.keepAlive(...renewal);
        show(response.ttlSeconds);
        return response;
      },
    },
    id,
    ttlSeconds,
    sentAtMs,
  );
  await new Promise<void>((resolve) => {
    for (const end of [interruption(), lease.lost]) end.addEventListener('abort', () => resolve(), { once: true });
  });
  if (lease.lost.aborted) throw new UserError((lease.lost.reason as Error).message, 1, 'lease_lost');
  // This only stops the renewals, because `revokeLease` above is a no-op. The lease stays until its TTL ends.
  await lease.release();
}

async function revoke(id: string, options: ConnectionOptions): Promise<void> {
  const client = await connect(options);
  const response = await warnIfUnknown('the lease may have been revoked: check with quorate lease status', (call) =>
    client.revokeLease(id, call),
  );
  if (options.json) printJson(response);
  else printLines([`revoked at revision ${response.revision}`]);
}

async function status(id: string, options: ConnectionOptions): Promise<void> {
  const client = await connect(options);
  const lease = await client.lease(id, { keys: true });
  if (options.json) return printJson(lease);
  const keys = [...(lease.keys ?? []), ...(lease.keys_base64 ?? []).map((key) => Buffer.from(key, 'base64'))];
  printLines([`${lease.remaining_seconds} of ${lease.ttl_seconds} s left`, ...keys.map((key) => printable(key))]);
}

async function list(options: ConnectionOptions): Promise<void> {
  const client = await connect(options);
  const leases = await client.leases();
  if (options.json) return printJson(leases);
  printLines(
    renderTable(
      ['LEASE', 'SECONDS'],
      leases.map(({ id, ttl_seconds }) => [id, ttl_seconds]),
    ),
  );
}
