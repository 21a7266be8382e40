/** One case of measure.ts on a new cluster, as a program inside private namespaces. It prints the results as JSON. */
import { findLeader, type Host, startHosts } from '../faults/hosts.ts';
import { CASES } from './cases.ts';
import { Links } from './links.ts';

export type Run = {
  /** The entry point of Quorate, or null to run etcd. */
  readonly quorate: string | null;
  readonly directory: string;
  readonly name: string;
  readonly durationMs: number;
};

const { quorate, directory, name, durationMs } = JSON.parse(process.argv[2]!) as Run;
const links = new Links();
const server = quorate === null ? ['etcd'] : [process.execPath, quorate, 'etcd'];
const hosts = await startHosts(server, directory, (address) => links.openRelay(address));
const leader = await findLeader(hosts);
const followers = hosts.filter((host) => host !== leader) as [Host, Host];
console.log(JSON.stringify(await CASES[name]!({ quorate, directory, links, leader, followers, durationMs })));
process.exit();
