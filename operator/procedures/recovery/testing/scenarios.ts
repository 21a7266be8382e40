import { ModeledCluster } from '../../../decide/testing/modeled-cluster.ts';
import { everyVoter, ScriptedCluster } from '../../../decide/testing/scripted-cluster.ts';
import type { Scenarios } from '../../../decide/testing/transcript.ts';

export const scenarios: Scenarios = {
  'Two of three volumes are lost': (t) => {
    const cluster = ModeledCluster.running(t).suffer('lose volume of c-0', 'lose volume of c-1');
    const acknowledge = cluster.world.status.quorumRecovery!.nonce;
    cluster.edit({ quorumRecovery: { acknowledge, survivor: 'c-0' } }).edit({ quorumRecovery: { acknowledge } });
  },
  'The user withdraws the acknowledgment, and the quorum returns': (t) => {
    const cluster = ModeledCluster.running(t).suffer('stop node of c-1', 'stop node of c-2');
    cluster
      .edit({ quorumRecovery: { acknowledge: cluster.world.status.quorumRecovery!.nonce } })
      .edit({ quorumRecovery: {} })
      .suffer('node of c-1 returns', 'node of c-2 returns');
  },
  'The user forbids a recovery': (t) =>
    ModeledCluster.running(t)
      .suffer('damage c-1', 'damage c-2')
      .edit({ quorumRecovery: { mode: 'Never' } })
      .suffer('damage c-0'),
  'The members can return with their data': (t) =>
    ModeledCluster.running(t)
      .suffer('inject a container that hangs, and delete pod c-1', 'delete pod c-2')
      .suffer('fix the webhook'),
  'The operator reaches no quorum': (t) =>
    new ScriptedCluster(t)
      .observe('No leader is elected', {
        configuration: null,
        configurationError: 'no leader',
        voters: everyVoter({ pod: { isReady: false }, reports: { leader: 0, role: 'Follower' } }),
      })
      .wait(600)
      .observe('The client certificate expires', {
        voters: everyVoter({
          pod: { isReady: true },
          report: { kind: 'Unreachable', error: 'expired', tlsFailure: 'Certificate' },
        }),
      }),
};
