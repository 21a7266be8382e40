/** A three-member Quorate cluster with default settings: it syncs every write. */
import { quorateCommand } from '../../test/harness/member-commands.ts';
import type { Launch } from '../../test/harness/process-cluster.ts';
import { shippedProgram } from '../program.ts';
import type { System } from './member-process.ts';
import { startMembers } from './start-members.ts';

export const quorate: System = {
  name: 'Quorate',
  start: (options = {}) => {
    const nodeFlags = options.heapMiB === undefined ? [] : [`--max-old-space-size=${options.heapMiB}`];
    const launch: Launch = (member, initialMembers) =>
      quorateCommand(member, { program: shippedProgram(), initialMembers, nodeFlags, flags: ['--log-level=error'] });
    return startMembers({ launch }, options);
  },
};
