import { ModeledCluster } from '../../../decide/testing/modeled-cluster.ts';
import { ScriptedCluster } from '../../../decide/testing/scripted-cluster.ts';
import type { Scenarios } from '../../../decide/testing/transcript.ts';
import { configurationOf, ledInstances, peerOf, podOf, startMs } from '../../../observe/testing/healthy.ts';

/** The leader has lost contact with db-2. */
const leader = { reports: { uptime_seconds: 9000, peers: [peerOf(2), { ...peerOf(3), last_contact_ms: 2_000_000 }] } };
const unscheduled = { phase: 'Pending', isReady: false, node: null } as const;

export const scenarios: Scenarios = {
  'A member loses its volume': (t) => ModeledCluster.running(t).suffer('lose volume of c-1'),
  'The leader is damaged': (t) => ModeledCluster.running(t).suffer('damage c-0'),
  'Healing is disabled': (t) => ModeledCluster.running(t, { healing: { mode: 'Disabled' } }).suffer('damage c-2'),
  'A node stops responding': (t) =>
    ModeledCluster.running(t)
      .suffer('stop node of c-2')
      .suffer('node of c-2 returns')
      .suffer('take node of c-1 out of service'),
  'An injected container fails': (t) =>
    ModeledCluster.running(t).suffer('inject a container that crashes, and delete pod c-1').suffer('fix the webhook'),
  'The data of the members differs': (t) =>
    ModeledCluster.running(t)
      .suffer('find different data in c-0')
      .suffer('delete claim of c-0', 'delete pod c-0')
      .suffer('find different data, with no majority'),
  'A member crashes repeatedly': (t) =>
    new ScriptedCluster(t)
      .observe('db-2 crashes', {
        voters: { 0: leader, 2: { report: null, pod: { isReady: false, waitingReason: 'CrashLoopBackOff' } } },
      })
      .wait(299)
      .wait(1)
      .observe('It recovers before its removal', { instances: ledInstances() }),
  'The node of a local disk is deleted': (t) =>
    new ScriptedCluster(t)
      .observe('db-2 cannot be scheduled', {
        voters: {
          0: leader,
          2: {
            report: null,
            pod: unscheduled,
            volume: { disk: { kind: 'InNode', node: 'node-2', isNodeGone: true, isNodeDeleted: true } },
          },
        },
      })
      .wait(300)
      .wait(3600),
  'A node stays dead': (t) =>
    new ScriptedCluster(t, { healing: { deadNodeAfterSeconds: 900 } })
      .observe('The node of db-2 fails', {
        voters: {
          2: {
            report: null,
            pod: { isReady: false, node: { ...podOf(2).node!, isReady: false, unreadySinceMs: startMs } },
          },
          0: leader,
          1: { reports: { uptime_seconds: 9000 } },
        },
      })
      .observe('A spare node exists', { successors: [{ name: 'db-2', lacks: null }] })
      .wait(1800)
      .observe('The claim may be deleted', { claimDeletions: [{ name: 'data-db-2', refusal: null }] })
      .observe('The member is removed', { configuration: configurationOf(2) })
      .observe('Its claim terminates', {
        voters: { 2: { volume: { isTerminating: true }, pod: { deletionDueMs: startMs } } },
      }),
  'The operator cannot reach the leader': (t) =>
    new ScriptedCluster(t)
      .observe('db-0 times out', { voters: { 0: { report: { kind: 'Unreachable', error: 'timeout' } } } })
      .wait(300),
  'Kubernetes leaves pods stuck': (t) =>
    new ScriptedCluster(t)
      .observe('The claim of the pending pod db-1 is gone', {
        voters: { 1: { report: null, volume: null, pod: unscheduled } },
      })
      .wait(6)
      .observe('Instead, Node.js cannot start in db-2', {
        instances: ledInstances(),
        voters: {
          2: { report: null, pod: { isReady: false, runtimeFailedMs: startMs, exitMessage: 'cannot find module' } },
        },
      })
      .wait(294)
      .observe('Instead, a sidecar of db-1 fails', {
        instances: ledInstances(),
        voters: {
          1: { pod: { isReady: false, containerProblem: { cause: 'Failing', message: 'the sidecar fails' } } },
        },
      }),
};
