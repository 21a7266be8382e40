import { listed } from '../../api/sentence.ts';
import type { Facts } from '../../procedures/facts.ts';
import { becauseOf, type Finder, type Finding, no, yes } from '../../procedures/finding.ts';
import { brokenMembers, dataConsistent, pendingSuccessor } from '../../procedures/healing/status.ts';
import { clusterIdConsistent } from '../../procedures/identity/status.ts';
import { recoveryNeeded } from '../../procedures/recovery/status.ts';
import { restoreFailed } from '../../procedures/restore/status.ts';
import { standbyDegraded } from '../../procedures/standby/status.ts';
import { lastCopy, storageReady } from '../../procedures/volumes/status.ts';
import { available } from './available.ts';
import { blockedWork } from './blocked-work.ts';
import { oomKills } from './memory.ts';
import { progressing } from './progressing.ts';

/** How long an OOM kill counts as degradation. MemorySufficient reports it for longer. */
const RECENT_OOM_MS = 3_600_000;

/**
 * The condition's reason comes from the most severe finding. Its message also lists all blocked work, so that the most
 * severe finding does not hide that work.
 */
export const degraded: Finder = (facts) => {
  const blocked = blockedWork(facts);
  const first = damage(facts) ?? blocked[0] ?? lesserProblem(facts);
  const messages = new Set([first, ...blocked].map(({ message }) => message));
  return { ...first, message: [...messages].join(' ') };
};

function damage(facts: Facts): Finding | null {
  return (
    quorumLost(facts) ??
    becauseOf(clusterIdConsistent(facts), ['SeveralClusters', 'ForeignData', 'MembersMoved', 'RestoreHindered']) ??
    restoreFailed(facts) ??
    becauseOf(dataConsistent(facts), ['MembersDiffer', 'NoQuorumAgrees']) ??
    lastCopy(facts) ??
    brokenMembers(facts) ??
    becauseOf(storageReady(facts), ['VolumeLost', 'NoSpace', 'CannotGrow', 'GrowthFailed']) ??
    standbyDegraded(facts)
  );
}

function lesserProblem(facts: Facts): Finding {
  const killed = oomKills(facts, RECENT_OOM_MS);
  if (killed !== null) return yes(killed.reason, killed.message);
  return (
    becauseOf(progressing(facts), ['DeadlineExceeded']) ??
    pendingSuccessor(facts) ??
    missingKinds(facts) ??
    no('AsExpected', 'No problems detected.')
  );
}

/** Reports quorum loss, including before the user has acknowledged a recovery. */
export function quorumLost(facts: Facts): Finding | null {
  return recoveryNeeded(facts) ?? becauseOf(available(facts), ['NoQuorum']);
}

/**
 * Reports missing CRDs for monitoring objects that are set to `Enabled`. With `Auto`, the object is silently omitted.
 */
function missingKinds({ cluster, observed }: Facts): Finding | null {
  const { podMonitor, prometheusRule, dashboards } = cluster.spec.monitoring;
  const missing = [
    ...(podMonitor === 'Enabled' && !observed.hasPodMonitors ? ['PodMonitor'] : []),
    ...(prometheusRule === 'Enabled' && !observed.hasPrometheusRules ? ['PrometheusRule'] : []),
    ...(dashboards === 'Enabled' && !observed.hasGrafanaDashboards ? ['GrafanaDashboard'] : []),
  ];
  if (missing.length === 0) return null;
  return yes(
    'KindMissing',
    `The CRD for ${listed(missing)} is not installed: install the Prometheus or Grafana operator, or set ` +
      'spec.monitoring to Auto.',
  );
}
