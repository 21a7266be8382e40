import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftCluster } from '../../api/types.ts';
import type { Deployment, Pod } from '../../kube/kinds.ts';
import type { Cache, KubeApi } from '../../kube/types.ts';
import type { Warned } from '../../observe/pods/warning-events.ts';
import { clusterOf } from '../../observe/testing/healthy.ts';
import { createEvent } from '../../observe/testing/warnings.ts';
import { timelineEvent, withArchive } from '../archive-summary.ts';
import { type LogArchiveStatusParts, logArchiveStatus } from './log-archive-status.ts';

const { metadata, spec, status } = clusterOf({}, { backup: { lastProved: { id: '1' } } } as object);
const cluster = { metadata, status, spec: { ...spec, backup: { continuous: true } } } as unknown as RaftCluster;

type Responses = {
  readonly pods: readonly object[];
  readonly warnings?: readonly string[];
  /** The archiver's `/readyz` response. */
  readonly readiness?: object;
};

/** The status for an unavailable archiver, and the objects whose warnings were read for it. */
async function reported({ pods, warnings = [], readiness }: Responses) {
  const asked: Warned['by'][] = [];
  const list = async () => ({ items: pods as readonly Pod[], resourceVersion: '1' });
  const fetch = async (): Promise<Response> =>
    readiness === undefined
      ? Promise.reject(new Error('connection refused'))
      : Response.json(readiness, { status: 503 });
  const state = await logArchiveStatus(
    cluster,
    { api: { list } as unknown as KubeApi, deployments: { get: () => null } as unknown as Cache<Deployment>, fetch },
    async ({ by }) => {
      asked.push(by);
      return warnings.map((note) => createEvent('Failed', note));
    },
  );
  return { message: state?.message, asked };
}

const podOf = (more: object) => ({ metadata: { name: 'x', uid: 'u' }, status: more });

test('a running archiver reports why the log is not being archived', async () => {
  const readiness = { ready: false, checks: [{ name: 'archive', ok: false, message: 'the bucket refuses the key' }] };
  const pods = [podOf({ phase: 'Running', podIP: '10.0.0.1' })];
  assert.equal((await reported({ pods, readiness })).message, 'the bucket refuses the key');
  assert.equal((await reported({ pods })).message, 'the archiver pod is not ready yet');
});

test('a pod that was evicted or shut down with its node does not hide its successor', async () => {
  for (const phase of ['Failed', 'Succeeded']) {
    const pods = [podOf({ phase }), podOf({ phase: 'Pending' })];
    assert.equal((await reported({ pods, warnings: ['no volume'] })).message, 'no volume');
  }
});

test('the Kubernetes warning is reported for an archiver that does not start', async () => {
  const secret = 'MountVolume.SetUp failed for volume "encryption": secret "typo" not found';
  const { message, asked } = await reported({ pods: [podOf({ phase: 'Pending' })], warnings: [secret] });
  assert.equal(message, secret);
  assert.deepEqual(asked, [{ name: 'x', uid: 'u' }]);
});

test("the ReplicaSet's warning is reported for a rejected archiver pod", async () => {
  const quota = `Error creating: pods "${metadata.name}-log-archiver-1-x" is forbidden: exceeded quota`;
  const { message, asked } = await reported({
    pods: [],
    warnings: ['pods "other-log-archiver-1" is forbidden', quota],
  });
  assert.equal(message, quota);
  assert.deepEqual(asked, ['ReplicaSets']);
  assert.equal((await reported({ pods: [] })).message, 'the archiver pod does not exist yet');
});

test('a fork is reported once, and the log counts as archived only after the new base backup', async () => {
  const before = { timeline: 1, everyRevisionSince: '2026-03-01T00:00:00.000Z' };
  const statusWith = async (every_revision_since: string | null) => {
    const parts = {
      api: { list: async () => ({ items: [podOf({ podIP: '127.0.0.1' })] }) },
      deployments: { get: () => ({ status: { availableReplicas: 1 } }) },
      fetch: async () => Response.json({ checks: [], timeline: { number: 2, every_revision_since } }),
    } as unknown as LogArchiveStatusParts;
    return withArchive(before, await logArchiveStatus(cluster, parts, async () => []));
  };
  const forked = await statusWith(null);
  assert.deepEqual(forked.log, { archived: false, message: 'the base backup of timeline 2 is not complete yet' });
  assert.equal(timelineEvent(before, forked)?.reason, 'TimelineChanged');
  const everyRevisionSince = '2026-03-05T00:00:00.000Z';
  const complete = await statusWith(everyRevisionSince);
  assert.deepEqual(complete, { timeline: 2, everyRevisionSince, log: { archived: true } });
  assert.equal(timelineEvent(forked, complete), null);
  assert.equal(timelineEvent(undefined, before), null);
});
