/** Deploys Quorate with the commands of the deployment guide. */
import type { Line } from '../docs/console-lines.ts';
import { until } from '../harness/until.ts';
import { currentPackage } from './debian-package.ts';
import type { Machine } from './machines.ts';
import { Section } from './manual.ts';

export const DEPLOYMENT_GUIDE = 'docs/guides/deploy-on-machines.md';
export const CERTIFICATES_GUIDE = 'docs/guides/certificates.md';
/** Connects as the administrator, from the home directory of that machine. */
export const CURL =
  'curl --silent --show-error --cacert pki/users/admin/client-ca.crt --cert pki/users/admin/client.crt --key pki/users/admin/client.key';

export async function installPackage(machines: readonly Machine[]): Promise<void> {
  const { file, placeholders } = await currentPackage();
  const lines = new Section(DEPLOYMENT_GUIDE, 'Install Quorate', placeholders).lines();
  await Promise.all(machines.map((machine) => machine.receive(file).then(() => machine.follow(lines))));
}

/**
 * Starts a cluster with TLS on m1 to m3, which have Quorate installed.
 * @param admin gets the CAs in its home directory, and the CLI's settings in its shell; it may be a member
 */
export async function startCluster(members: readonly Machine[], admin: Machine): Promise<void> {
  const guide = new Section(DEPLOYMENT_GUIDE, 'Create the cluster');
  await admin.follow([...guide.step(1), ...guide.step(2)]);
  await Promise.all(members.map((member) => member.follow(guide.step(3))));
  // A busy machine may take longer than the guide's timeout.
  await untilReady(members);
  await admin.follow(withLongTimeouts(guide.step(4)));
}

/** Starts a cluster of only m1, with the example configuration but without TLS. */
export async function startSingleMember(member: Machine): Promise<void> {
  await member.run(`sudo mkdir /etc/quorate
    sed '/-tls-/d; /^require-auth/d; s#^initial-cluster:.*#initial-cluster: m1=http://10.0.0.1:2379#' /usr/share/quorate/member.yaml |
      sudo tee /etc/quorate/member.yaml
    sudo systemctl enable --now quorate`);
}

/**
 * Follows the guide to users, and answers its password prompts from a file. Afterward, the users `root` and `me` have
 * the password `secret`.
 */
export async function addPasswordUsers(admin: Machine): Promise<void> {
  const respondToPrompts = (command: string): string =>
    command
      .replace(/user (?:passwd root|add me)/, '$& --new-password-file password')
      .replace(/--user \w+/, '$& --password-file password');
  const lines = new Section('docs/guides/users.md', 'Enable authentication').lines();
  await admin.run('echo secret >password');
  await admin.follow(withLongTimeouts(lines.map((line) => ({ ...line, text: respondToPrompts(line.text) }))));
}

/** A busy machine may exceed the CLI's default of five seconds. */
export function withLongTimeouts(lines: readonly Line[]): readonly Line[] {
  return lines.map((line) => ({ ...line, text: line.text.replace(/^quorate (?!cert ).*/, '$& --timeout 1m') }));
}

/** Waits until each member's health port reports that it is ready. */
export async function untilReady(members: readonly Machine[]): Promise<void> {
  for (const member of members) {
    await until(`${member.name} to be ready`, () => isReady(member), {
      timeoutMs: 240_000,
      maxIntervalMs: 1000,
      describeState: () => member.runAsRoot('journalctl --unit quorate --lines 30'),
    });
  }
}

async function isReady(member: Machine): Promise<boolean> {
  const curl = `curl --silent --output /dev/null --write-out '%{http_code}' ${member.address}:2381/readyz || true`;
  return (await member.runAsRoot(curl)) === '200';
}
