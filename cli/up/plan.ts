/**
 * Decides the members and ports of a local cluster. The plan is stored in the data directory and reused at every start.
 */
import * as z from 'zod';
import { UserError } from '../../platform/text/user-error.ts';
import { HOST } from './free-ports.ts';

export type PlannedMember = {
  readonly name: string;
  readonly clientPort: number;
  readonly peerPort: number;
  /** The member's subdirectory of the cluster's data directory. */
  readonly directory: string;
  readonly endpoint: string;
};

export type Plan = { readonly memberCount: number; readonly firstPort: number };

/**
 * Advice for a user who wants other ports. The directory may have been restored from a snapshot, so the advice also
 * says how to keep that data.
 */
export const OTHER_PORTS_REMEDY =
  'To use other ports, start an empty cluster with another --data-dir, or restore the snapshot again with --port';
export const MAX_MEMBERS = 7;
const DEFAULT: Plan = { memberCount: 3, firstPort: 2379 };
const FORMAT = 1;

const record = z.object({ format: z.number(), members: z.int().min(1).max(MAX_MEMBERS), port: z.int() });

/**
 * @param recorded the content of `cluster.json`; null if it does not exist
 * @throws {UserError} if the options are invalid or conflict with the existing cluster
 */
export function decidePlan(
  requested: { members?: number; port?: number },
  recorded: string | null,
  directory: string,
): Plan {
  const { members, port } = requested;
  if (recorded !== null) {
    const plan = readRecord(recorded, directory);
    if ((members ?? plan.memberCount) !== plan.memberCount || (port ?? plan.firstPort) !== plan.firstPort) {
      throw new UserError(
        `${directory} contains a cluster of ${plan.memberCount} on port ${plan.firstPort}: omit --members and ` +
          `--port. ${OTHER_PORTS_REMEDY}`,
      );
    }
    return plan;
  }
  const memberCount = members ?? DEFAULT.memberCount;
  const firstPort = port ?? DEFAULT.firstPort;
  if (memberCount < 1 || memberCount > MAX_MEMBERS)
    throw new UserError(`--members: '${memberCount}' must be from 1 to ${MAX_MEMBERS}`, 2);
  const lastPort = firstPort + 2 * memberCount - 1;
  if (lastPort > 65_535)
    throw new UserError(`--port: '${firstPort}' is too high, ${memberCount} members need ports up to ${lastPort}`, 2);
  return { memberCount, firstPort };
}

export function recordOf({ memberCount, firstPort }: Plan): string {
  return `${JSON.stringify({ format: FORMAT, members: memberCount, port: firstPort })}\n`;
}

export function plannedMembers({ memberCount, firstPort }: Plan): PlannedMember[] {
  return Array.from({ length: memberCount }, (_, index) => {
    const name = `m${index + 1}`;
    const clientPort = firstPort + 2 * index;
    return { name, clientPort, peerPort: clientPort + 1, directory: name, endpoint: `http://${HOST}:${clientPort}` };
  });
}

function readRecord(text: string, directory: string): Plan {
  const parsed = record.safeParse(parseJson(text));
  if (!parsed.success)
    throw new UserError(
      `${directory}/cluster.json is corrupt or was not written by quorate up; move ${directory} away or choose ` +
        'another --data-dir',
    );
  const { format, members, port } = parsed.data;
  if (format !== FORMAT) {
    throw new UserError(
      `${directory} was written by another version of Quorate (format ${format}; this version supports ` +
        `${FORMAT}); choose another --data-dir`,
    );
  }
  return { memberCount: members, firstPort: port };
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
