/**
 * Converts the log to the requests of etcd's model (robustness/model/types.go). The checker compares watches and
 * historical reads with them.
 */
import { writeFile } from 'node:fs/promises';
import { readLogChunks } from '../../../node/data-directory/log/chunk-codec.ts';
import { decodeProposal } from '../../../node/store/codec/codec.ts';
import type { Command, Compare, LeaseId, TxnOperation } from '../../../node/store/types.ts';

/** Entry 1 bootstraps the cluster and is not stored in any log. */
const FIRST_INDEX = 2;

type Operation =
  | { readonly Type: 'put-operation'; readonly Put: { Key: string; Value: { Value: string }; LeaseID: number } }
  | { readonly Type: 'delete-operation'; readonly Delete: { Key: string } }
  | { readonly Type: 'range-operation'; readonly Range: { Start: string; End: string } };

type Condition = { readonly Key: string; readonly ExpectedRevision?: number; readonly ExpectedVersion?: number };

export type ModelRequest =
  | {
      readonly Type: 'txn';
      readonly Txn: {
        readonly Conditions: readonly Condition[];
        readonly OperationsOnSuccess: readonly Operation[];
        readonly OperationsOnFailure: readonly Operation[];
      };
    }
  | { readonly Type: 'compact'; readonly Compact: { readonly Revision: number } }
  | { readonly Type: 'leaseGrant'; readonly LeaseGrant: { readonly LeaseID: number } }
  | { readonly Type: 'leaseRevoke'; readonly LeaseRevoke: { readonly LeaseID: number } };

/**
 * Reads all committed requests from the first member that has the complete log.
 *
 * @param through the last entry; defaults to the current commit index
 */
export async function persistedRequests(urls: readonly string[], through?: number): Promise<ModelRequest[]> {
  for (const url of urls) {
    const response = await fetch(`${url}/v1/log?from=${FIRST_INDEX}`);
    if (response.status === 200) return readRequests(response.body!, through ?? (await appliedIndex(url)));
    await response.body?.cancel();
  }
  throw new Error(`no member has the whole log: ${urls.join(', ')}`);
}

/** Writes the requests in the checker's format. */
export async function writeRequests(file: string, requests: readonly ModelRequest[]): Promise<void> {
  await writeFile(file, requests.map((request) => JSON.stringify(request)).join('\n'));
}

async function appliedIndex(url: string): Promise<number> {
  const status = (await (await fetch(`${url}/v1/status`)).json()) as { applied: number };
  return status.applied;
}

async function readRequests(chunks: AsyncIterable<Uint8Array>, through: number): Promise<ModelRequest[]> {
  const requests: ModelRequest[] = [];
  for await (const entries of readLogChunks(chunks)) {
    for (const { index, data } of entries) {
      if (data.length > 0) requests.push(...requestsOf(decodeProposal(data).command));
      if (index === through) return requests;
    }
  }
  throw new Error(`the log ended before entry ${through}`);
}

/** The model requests for a command; none if it changes neither keys nor leases. */
export function requestsOf(command: Command): ModelRequest[] {
  switch (command.kind) {
    case 'Put':
    case 'DeleteRange':
      return [
        { Type: 'txn', Txn: { Conditions: [], OperationsOnSuccess: [operationOf(command)], OperationsOnFailure: [] } },
      ];
    case 'Txn':
      return [
        {
          Type: 'txn',
          Txn: {
            Conditions: command.compares.map(conditionOf),
            OperationsOnSuccess: command.success.map(operationOf),
            OperationsOnFailure: command.failure.map(operationOf),
          },
        },
      ];
    case 'Compact':
      return [{ Type: 'compact', Compact: { Revision: command.revision } }];
    case 'LeaseGrant':
      return [{ Type: 'leaseGrant', LeaseGrant: { LeaseID: leaseIdOf(command.id) } }];
    case 'LeaseRevoke':
      return [{ Type: 'leaseRevoke', LeaseRevoke: { LeaseID: leaseIdOf(command.id) } }];
    case 'LeaseExpire':
      return command.leases.map(({ id }) => ({ Type: 'leaseRevoke', LeaseRevoke: { LeaseID: leaseIdOf(id) } }));
    default:
      return [];
  }
}

function operationOf(operation: TxnOperation): Operation {
  switch (operation.kind) {
    case 'Put': {
      const { key, value, lease } = operation;
      if (value === 'Keep' || lease === 'Keep')
        throw new Error("etcd's model does not support ignore_value or ignore_lease");
      // The model hashes values of 20 bytes or more, but etcd's clients write short numbers.
      const written = { Value: value.toString() };
      return { Type: 'put-operation', Put: { Key: key.toString(), Value: written, LeaseID: leaseIdOf(lease) } };
    }
    case 'DeleteRange':
      return { Type: 'delete-operation', Delete: { Key: operation.key.toString() } };
    case 'Range':
      return {
        Type: 'range-operation',
        Range: { Start: operation.key.toString(), End: operation.rangeEnd?.toString() ?? '' },
      };
    case 'Increment':
      throw new Error("etcd's model does not support increments");
    case 'Txn':
      throw new Error("etcd's model does not support nested transactions");
  }
}

function conditionOf(compare: Compare): Condition {
  const Key = compare.key.toString();
  if (compare.comparison === 'Equal' && compare.target === 'Mod') return { Key, ExpectedRevision: compare.number };
  if (compare.comparison === 'Equal' && compare.target === 'Version') return { Key, ExpectedVersion: compare.number };
  throw new Error(`etcd's model does not support the comparison ${compare.comparison} of ${compare.target}`);
}

/** Rounds the ID. Random IDs stay distinct, and the model only compares them for equality. */
function leaseIdOf(id: LeaseId): number {
  return Number(id);
}
