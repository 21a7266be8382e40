import { everyVoter, ScriptedCluster } from '../../../decide/testing/scripted-cluster.ts';
import type { Scenarios, Transcript } from '../../../decide/testing/transcript.ts';
import { ledInstances } from '../../../observe/testing/healthy.ts';

const endpoints = ['http://etcd:2379'];

function following(transcript: Transcript): ScriptedCluster {
  return new ScriptedCluster(transcript, { bootstrap: { follow: { endpoints } } })
    .observe('The members wait for the source', {
      voters: everyVoter({
        reports: { revision: 1, replication: { state: 'AwaitingSource', complete: false, epoch: 1 } },
      }),
    })
    .observe('They copy it', {
      voters: everyVoter({
        reports: { following: '00000000000000ff', replication: { state: 'Copying', complete: false, epoch: 1 } },
      }),
    })
    .observe('They follow it', {
      voters: everyVoter({ reports: { revision: 9, replication: { state: 'Following', complete: true, epoch: 1 } } }),
    });
}

export const scenarios: Scenarios = {
  'A switchover': (t) =>
    following(t)
      .observe('The user switches over', { spec: { bootstrap: { follow: { endpoints, mode: 'Switch' } } } })
      .observe('The cluster is promoted', {
        isSourceMarked: false,
        instances: ledInstances(),
        voters: everyVoter({ reports: { revision: 9, replication: { state: 'Promoted', complete: true, epoch: 1 } } }),
      })
      .observe('The Job marks the source', { isSourceMarked: true }),
  'A switchover cannot mark the source': (t) =>
    t
      .mute(() => following(t))
      .observe('The cluster is promoted', {
        spec: { bootstrap: { follow: { endpoints, mode: 'Switch' } } },
        isSourceMarked: false,
        instances: ledInstances(),
        voters: everyVoter({ reports: { revision: 9 } }),
      })
      .wait(899)
      .wait(1),
  'The follower fails': (t) =>
    t
      .mute(() => following(t))
      .observe('It reports a problem', {
        voters: everyVoter({
          reports: { replication: { state: 'Following', complete: true, epoch: 1, problem: 'connection refused' } },
        }),
      })
      .observe('The user removes spec.bootstrap', { spec: { bootstrap: undefined } }),
  'A cluster with keys cannot follow': (t) =>
    new ScriptedCluster(t).observe('The spec names a source', {
      spec: { bootstrap: { follow: { endpoints } } },
      voters: everyVoter({ reports: { revision: 9 } }),
    }),
};
