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
import { codeList } from './markdown.ts';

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

const HEALTH_ENDPOINTS: Readonly<Record<HealthEndpoint, string>> = {
  health: '`/health`',
  serializableHealth: '`/health?serializable=true`',
  grpcHealth: 'gRPC',
};

const TABLES: readonly Columns[] = [
  {
    Check: ({ check }) => (check === null ? '' : `\`${check}\``),
    Meaning: ({ description }) => description,
  },
  {
    'Fails these probes': formatProbes,
    "Fails etcd's checks": ({ fails }) => fails.flatMap((probe) => ETCD_CHECKS[probe] ?? []).join(', '),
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

/** Faults with the same cells share a row, and those whose cells are all empty have none. */
function fillTable(page: string, columns: Columns): string {
  const headings = ['Fault', ...Object.keys(columns)];
  const header = `| ${headings.join(' | ')} |\n|${'---|'.repeat(headings.length)}\n`;
  const cellsOf = (policy: FaultPolicy): string[] => Object.values(columns).map((format) => format(policy));
  const faults = Object.entries(FAULT_POLICIES).filter(([, policy]) => cellsOf(policy).some((cell) => cell !== ''));
  const rows = [...Map.groupBy(faults, ([, policy]) => cellsOf(policy).join(' | '))].map(
    ([cells, alike]) => `| ${codeList(alike.map(([kind]) => kind))} | ${cells} |`,
  );
  return replaceRows(HEALTH_PAGE, header, rows, page);
}

function formatProbes({ fails, alarm }: FaultPolicy): string {
  const endpoints = Object.entries(HEALTH_ENDPOINTS).flatMap(([endpoint, name]) => {
    const modes = ['node', 'etcd'].filter((mode) => fails.some((probe) => probe === `${mode}.${endpoint}`));
    if (modes.length === 0) return [];
    return modes.length === 1 ? `${name} (${modes[0]})` : name;
  });
  const probes = [
    ...(fails.includes('ready') ? ['`/readyz`'] : []),
    ...(fails.includes('healthPort') ? ['health port'] : []),
    ...endpoints,
  ];
  return probes.join(', ') + (alarm ? `. \`/health?exclude=${alarm}\` ignores it.` : '');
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
