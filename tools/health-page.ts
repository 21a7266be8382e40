/** The reference page on health checks, with its tables generated from node/server/health/policy.ts. */
import { readFileSync } from 'node:fs';
import {
  FAULT_POLICIES,
  type FaultPolicy,
  type HealthEndpoint,
  type Probe,
  type Traffic,
} from '../node/server/health/policy.ts';
import { replaceRows } from './generated-table.ts';

export const HEALTH_PAGE = 'docs/reference/health-checks.md';

/** The text of each cell, by the column's heading. */
type Columns = Readonly<Record<string, (policy: FaultPolicy) => string>>;

const ETCD_CHECKS: Partial<Record<Probe, string>> = {
  'etcd.serializableRead': '`serializable_read`',
  'etcd.linearizableRead': '`linearizable_read`',
  'etcd.dataCorruption': '`data_corruption`',
};
const TRAFFIC: Record<Traffic, string> = {
  KeepAlives: 'keep-alives',
  Calls: 'calls',
  HttpStreams: 'HTTP streams',
  LockCalls: 'lock calls',
};
const WAITING_CALLS = { Continue: 'Continue', Fail: 'Fail when moved, and stay queued' };

const TABLES: readonly Columns[] = [
  {
    Check: ({ check }) => (check === null ? '' : `\`${check}\``),
    Meaning: ({ description }) => description,
  },
  {
    '`/readyz`': ({ fails }) => (fails.includes('ready') ? 'Fails' : ''),
    'Health port': ({ fails }) => (fails.includes('healthPort') ? 'Fails' : ''),
    '`/health`': (policy) => formatHealth(policy, 'health'),
    '`/health?serializable=true`': (policy) => formatHealth(policy, 'serializableHealth'),
    '`exclude=`': ({ alarm }) => alarm ?? '',
    'gRPC health': (policy) => formatHealth(policy, 'grpcHealth'),
    "etcd's `/readyz`": ({ fails }) => fails.flatMap((probe) => ETCD_CHECKS[probe] ?? []).join(', '),
  },
  {
    Refuses: ({ refuses }) => refuses.map((traffic) => TRAFFIC[traffic]).join(', '),
    'Moves clients': formatMove,
    'Waiting lock calls': formatWaitingCalls,
    Handover: ({ acceptsHandover }) => (acceptsHandover ? '' : 'Declines'),
  },
];

export function healthPage(): string {
  return TABLES.reduce(fillTable, readFileSync(HEALTH_PAGE, 'utf8'));
}

/** Omits the faults whose cells are all empty. */
function fillTable(page: string, columns: Columns): string {
  const headings = ['Fault', ...Object.keys(columns)];
  const header = `| ${headings.join(' | ')} |\n|${'---|'.repeat(headings.length)}\n`;
  const rows = Object.entries(FAULT_POLICIES).flatMap(([kind, policy]) => {
    const cells = Object.values(columns).map((format) => format(policy));
    return cells.every((cell) => cell === '') ? [] : `| \`${kind}\` | ${cells.join(' | ')} |`;
  });
  return replaceRows(HEALTH_PAGE, header, rows, page);
}

function formatHealth({ fails }: FaultPolicy, endpoint: HealthEndpoint): string {
  const modes = (['node', 'etcd'] as const).filter((mode) => fails.includes(`${mode}.${endpoint}`));
  if (modes.length === 0) return '';
  return modes.length === 1 ? `Fails (${modes[0]})` : 'Fails';
}

function formatWaitingCalls({ refuses, move }: FaultPolicy): string {
  if (refuses.includes('LockCalls')) return 'Clean up, and fail';
  return move === null ? '' : WAITING_CALLS[move.waitingCalls];
}

function formatMove({ move }: FaultPolicy): string {
  if (move === null) return '';
  const delay = move.delayMs === 0 ? 'Immediately' : `After ${move.delayMs / 1000} s`;
  const condition = move.needsQuorumReport ? ', with a quorum report' : '';
  return delay + condition + (move.modes.length === 1 ? ` (${move.modes[0]})` : '');
}
