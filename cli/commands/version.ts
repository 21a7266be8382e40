/** `quorate version` */
import type { Command } from 'commander';
import { QuorateError } from '../../client/errors.ts';
import { VERSION } from '../../platform/process/version.ts';
import { addConnectionOptions, type ConnectionOptions, connect, findDoubtAboutCluster } from '../connection.ts';
import { printJson, printLines } from '../terminal/output.ts';

/** The timeout for the cluster's version. It is short because there may be no cluster. */
const TIMEOUT = '1s';

export function define(command: Command): void {
  addConnectionOptions(
    command
      .addHelpText(
        'after',
        `
Examples:
  quorate version`,
      )
      .action(version),
    TIMEOUT,
  );
}

type MemberVersion = { readonly quorate: string } | { readonly quorate: null; readonly why: string };

async function version(options: ConnectionOptions, command: Command): Promise<void> {
  const doubt = findDoubtAboutCluster(command);
  const member: MemberVersion = doubt === null ? await askMember(options) : { quorate: null, why: doubt };
  if (options.json) {
    return printJson({ quorate: VERSION.quorate, node: process.versions.node, member: member.quorate });
  }
  const ofMember = 'why' in member ? `unknown: ${member.why}` : member.quorate;
  printLines([`quorate ${VERSION.quorate} (Node ${process.versions.node})`, `member  ${ofMember}`]);
}

async function askMember(options: ConnectionOptions): Promise<MemberVersion> {
  const client = await connect(options);
  try {
    return { quorate: (await client.version()).quorate };
  } catch (error) {
    if (error instanceof QuorateError) return { quorate: null, why: error.message };
    throw error;
  }
}
