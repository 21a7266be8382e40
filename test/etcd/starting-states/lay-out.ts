/** Creates the directories of a starting state from its recorded history, and the flags that go with them. */
import { mkdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { copyDirectory, restoreSnapshot } from './histories.ts';
import { CLUSTER_TOKEN, type Site } from './site.ts';
import { isRestored, type Machine, type State } from './state.ts';

export type LaidOut = { readonly machine: Machine; readonly dataDirectory: string; readonly flags: readonly string[] };

/** Returns the machines that start. */
export async function layOut(state: State, site: Site, recorded: string, directory: string): Promise<LaidOut[]> {
  await rm(directory, { recursive: true, force: true });
  await mkdir(directory, { recursive: true });
  const members = state.machines.filter(({ role }) => role !== 'Removed');
  const started = state.machines.filter(({ start }) => start !== 'Never');
  return Promise.all(
    started.map(async (machine) => {
      const { number, data, wal } = machine;
      const dataDirectory = join(directory, `m${number}`);
      const walDirectory = `${dataDirectory}-wal`;
      const token = isRestored(machine) && state.restoreToken === 'New' ? 'restored' : CLUSTER_TOKEN;
      if (isRestored(machine)) {
        const registered = members.map((member) => ({ ...member, hasMoved: false }));
        const flags = site.identityFlags({ ...machine, hasMoved: false }, registered, token);
        await restoreSnapshot(join(recorded, data), dataDirectory, flags);
      } else if (data !== 'Missing') await copyDirectory(join(recorded, data, `m${number}`), dataDirectory);
      if (wal === 'Stale') await copyDirectory(join(recorded, `Behind/m${number}/member/wal`), walDirectory);
      else if (wal !== 'Inside' && data !== 'Missing') await rename(join(dataDirectory, 'member/wal'), walDirectory);
      // Only the machine that has moved knows its new address.
      const others = members.filter((member) => member !== machine).map((member) => ({ ...member, hasMoved: false }));
      const flags = [
        ...site.serverFlags(machine, machine.initialCluster === 'Own' ? [machine] : [...others, machine], token),
        `--data-dir=${dataDirectory}`,
        ...(wal === 'Separate' || wal === 'Stale' ? [`--wal-dir=${walDirectory}`] : []),
      ];
      return { machine, dataDirectory, flags };
    }),
  );
}
