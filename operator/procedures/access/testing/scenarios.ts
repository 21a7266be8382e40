import { ModeledCluster } from '../../../decide/testing/modeled-cluster.ts';
import { everyVoter, ScriptedCluster } from '../../../decide/testing/scripted-cluster.ts';
import type { Scenarios } from '../../../decide/testing/transcript.ts';

export const scenarios: Scenarios = {
  'Authentication is enabled and disabled': (t) =>
    ModeledCluster.running(t, { replicas: 1 }).edit({ authentication: 'Enabled' }).edit({ authentication: 'Disabled' }),
  'The first RaftUser enables authentication': (t) =>
    new ScriptedCluster(t)
      .observe('A RaftUser exists, and the cluster is exposed', {
        access: { raftUser: 'app', policies: { hasDefault: true, hasDeclared: false, others: [] }, isExposed: true },
        voters: everyVoter({ reports: { auth_enabled: false } }),
      })
      .observe('The members report authentication', { voters: everyVoter({ reports: { auth_enabled: true } }) })
      .observe('The user disables it while db-1 still requires it', {
        spec: { authentication: 'Disabled' },
        voters: { 1: { pod: { requiresAuth: true } } },
      }),
};
