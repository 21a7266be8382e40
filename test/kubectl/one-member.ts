/** A RaftCluster with one real member behind a fake API server, with secrets planted wherever users might put them. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Client, createClient, formCluster } from '../../client/index.ts';
import { tlsFetch } from '../../client/tls.ts';
import { podHost } from '../../operator/api/names.ts';
import { issueCa, issueCertificate } from '../../operator/certificates/issue.ts';
import { digest } from '../../operator/view/digest.ts';
import { start } from '../cli/testing/program.ts';
import { freePorts } from '../harness/free-ports.ts';
import { until } from '../harness/until.ts';
import { FakeApiServer, type ObjectJson } from './fake-api-server.ts';

/** The planted secrets, each in a different place. None may appear in a report. */
export const planted = {
  token: 'admin-token-planted-0001',
  variable: 'variable-planted-0002',
  annotation: 'annotation-planted-0003',
  url: 'password-planted-0004',
  signature: 'signature-planted-0005',
  argument: 'argument-planted-0006',
  applied: 'applied-planted-0007',
  loggedKey: 'key-planted-0008',
  stack: 'stack-planted-0009',
  otherEvent: 'other-event-planted-0012',
  quotaPrefix: 'quota-prefix-planted-0013',
  storedKey: 'stored-key-planted-0010',
  storedValue: 'stored-value-planted-0011',
} as const;

const restore = { url: `https://user:${planted.url}@backups/db?sig=${planted.signature}` };
const HOUR_MS = 3_600_000;
const POD = 'db-0';
const labels = { 'quorate.dev/cluster': 'db', 'quorate.dev/set': 'voters' };

export type OneMember = AsyncDisposable & {
  readonly api: FakeApiServer;
  readonly kubeconfig: string;
  /** The operator's Lease. A stopping operator clears the holder. */
  readonly lease: { holderIdentity: string; readonly renewTime: string };
  readonly directory: string;
  readonly client: Client;
};

export async function startOneMember(): Promise<OneMember> {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-kubectl-'));
  const file = async (name: string, content: string): Promise<string> => {
    await writeFile(join(directory, name), content);
    return join(directory, name);
  };
  const validity = { nowMs: Date.now(), lifetimeMs: HOUR_MS };
  const authority = await issueCa('test', validity);
  const own = await issueCertificate(authority, ['localhost', podHost('db-peers', 'apps', POD)], validity);
  const first = await freePorts(3);
  const [client, peer, health] = [first, first + 1, first + 2];
  const member = start([
    'node',
    `--name=${POD}`,
    `--data-dir=${join(directory, 'data')}`,
    `--listen-client=127.0.0.1:${client}`,
    `--listen-peer=127.0.0.1:${peer}`,
    `--listen-health=127.0.0.1:${health}`,
    `--admin-token-file=${await file('token', planted.token)}`,
    `--client-tls-cert=${await file('tls.crt', own.certificatePem)}`,
    `--client-tls-key=${await file('tls.key', own.keyPem)}`,
    `--client-tls-ca=${await file('ca.crt', authority.certificatePem)}`,
    '--client-tls-require-client-cert',
  ]);
  const fetch = tlsFetch({ ca: authority.certificatePem, cert: own.certificatePem, key: own.keyPem });
  const endpoint = `https://localhost:${client}`;
  const direct = createClient({ endpoints: [endpoint], token: planted.token, fetch });
  await formCluster(direct, [{ endpoint, name: POD }]);
  const status = await until('the member to lead', async () => {
    const response = await direct.status();
    return response.role === 'Leader' ? response : null;
  });
  await direct.put(planted.storedKey, planted.storedValue);
  await direct.setLimit(planted.quotaPrefix, { keys: 10 });
  const secret = (name: string, data: Readonly<Record<string, string>>): ObjectJson => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name, namespace: 'apps', uid: name, resourceVersion: '1' },
    data: Object.fromEntries(Object.entries(data).map(([key, text]) => [key, Buffer.from(text).toString('base64')])),
  });
  const podEvent = (name: string, note: string) => ({
    apiVersion: 'events.k8s.io/v1',
    kind: 'Event',
    metadata: { name, namespace: 'apps', uid: name, resourceVersion: '1' },
    regarding: { kind: 'Pod', namespace: 'apps', name },
    note,
  });
  // A renewal time in the far future keeps the Lease current whenever the test runs.
  const lease = { holderIdentity: 'quorate-operator-1', renewTime: '2100-01-02T03:04:05.000000Z' };
  const api = await FakeApiServer.start({
    objects: {
      leases: [operatorLease(lease)],
      raftclusters: [raftCluster(status.cluster_id ?? '', status.incarnation)],
      pods: [pod()],
      statefulsets: [statefulSet],
      persistentvolumeclaims: [volumeClaim(status.cluster_id ?? '', status.incarnation)],
      nodes: [node],
      events: [podEvent('db-0', 'Started the member'), podEvent('db-api', planted.otherEvent)],
      secrets: [
        secret('db-admin-token', { token: planted.token }),
        secret('db-client-tls', {
          'ca.crt': authority.certificatePem,
          'tls.crt': own.certificatePem,
          'tls.key': own.keyPem,
        }),
      ],
    },
    logs: {
      'db-0/member': [
        '2026-01-02T03:04:05.000000001Z {"level":"info","event":"role_changed","member":"db-0","role":"Leader","term":2}',
        `2026-01-02T03:04:06.5Z {"level":"error","event":"fatal","member":"db-0","error":"cannot find '${planted.loggedKey}'"}`,
        `2026-01-02T03:04:07Z TypeError: ${planted.stack}`,
        `2026-01-02T03:04:08Z {"level":"info","event":"peer_refused","member":"db-0","address":"${planted.variable}"}`,
      ],
    },
    ports: { 'db-0:2379': client, 'db-0:2381': health },
  });
  const kubeconfig = await file('kubeconfig', kubeconfigOf(api.url));
  return {
    api,
    kubeconfig,
    lease,
    directory,
    client: direct,
    [Symbol.asyncDispose]: async () => {
      await api.close();
      await member[Symbol.asyncDispose]();
      await rm(directory, { recursive: true, force: true });
    },
  };
}

function operatorLease(spec: object): ObjectJson {
  const metadata = { name: 'quorate-operator', namespace: 'quorate-system', uid: 'lease-uid', resourceVersion: '9' };
  return { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata, spec };
}

/** A kubeconfig for an API server. */
export function kubeconfigOf(server: string): string {
  return JSON.stringify({
    'current-context': 'test',
    contexts: [{ name: 'test', context: { cluster: 'test', namespace: 'apps' } }],
    clusters: [{ name: 'test', cluster: { server } }],
  });
}

function raftCluster(clusterID: string, incarnation: string): ObjectJson {
  const condition = (type: string, status: string, reason: string, message: string): object => ({
    type,
    status,
    reason,
    message,
    lastTransitionTime: '2026-01-02T03:04:05Z',
  });
  return {
    apiVersion: 'quorate.dev/v1',
    kind: 'RaftCluster',
    metadata: {
      name: 'db',
      namespace: 'apps',
      uid: 'cluster-uid',
      resourceVersion: '7',
      generation: 2,
      creationTimestamp: '2026-01-02T03:04:05Z',
      finalizers: ['quorate.dev/volumes'],
      annotations: {
        'quorate.dev/bootstrapped': 'apps/db/cluster-uid',
        'kubectl.kubernetes.io/last-applied-configuration': `{"spec":{"password":"${planted.applied}"}}`,
        'example.com/note': planted.annotation,
      },
    },
    spec: {
      replicas: 1,
      authentication: 'Disabled',
      podTemplate: { env: [{ name: 'PASSWORD', value: planted.variable }] },
      bootstrap: { restore },
      tls: { client: { mode: 'OperatorManaged', clientCertificates: 'Required' } },
    },
    status: {
      observedGeneration: 2,
      hasFormed: true,
      clusterID,
      image: 'quorate:1',
      leader: POD,
      voters: '1/1',
      target: { replicas: 1, readReplicas: 0, generation: 1 },
      members: [{ name: POD, role: 'Leader', ready: true, memberID: '1', incarnation, node: 'node-1' }],
      plan: {
        action: 'Steady',
        subject: '',
        reason: 'the cluster matches its spec',
        blockers: [],
        since: '2026-01-02T03:04:05Z',
      },
      conditions: [
        condition('Ready', 'True', 'Healthy', '1 of 1 voters are ready.'),
        condition(
          'DisruptionBudget',
          'False',
          'TooFewVoters',
          `A drain interrupts writes, says ${planted.annotation}.`,
        ),
      ],
    },
  };
}

const owner = { kind: 'RaftCluster', name: 'db', uid: 'cluster-uid', controller: true };
const template = { 'quorate.dev/template-hash': 'as-the-operator-made-it' };

const statefulSet: ObjectJson = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'db', namespace: 'apps', uid: 'set-uid', resourceVersion: '4', labels, ownerReferences: [owner] },
  spec: { replicas: 1, template: { metadata: { annotations: template } } },
};

const node: ObjectJson = {
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name: 'node-1', uid: 'node-uid', resourceVersion: '2' },
  status: { conditions: [{ type: 'Ready', status: 'True' }] },
};

function volumeClaim(clusterId: string, incarnation: string): ObjectJson {
  const annotations = {
    'quorate.dev/incarnation': incarnation,
    'quorate.dev/cluster-id': clusterId,
    'quorate.dev/member-id': '1',
    'quorate.dev/owner-uid': 'cluster-uid',
    'quorate.dev/home': 'apps/db',
    'quorate.dev/claim-uid': 'claim-uid',
    'quorate.dev/restored-from': digest(restore),
    'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false',
  };
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'data-db-0', namespace: 'apps', uid: 'claim-uid', resourceVersion: '5', labels, annotations },
    spec: { resources: { requests: { storage: '10Gi' } } },
    status: { phase: 'Bound', capacity: { storage: '10Gi' } },
  };
}

function pod(): ObjectJson {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: POD,
      namespace: 'apps',
      uid: 'pod-uid',
      resourceVersion: '3',
      creationTimestamp: '2026-01-02T03:04:05Z',
      labels,
      ownerReferences: [{ kind: 'StatefulSet', name: 'db', uid: 'set-uid', controller: true }],
      annotations: { ...template, 'example.com/note': planted.annotation },
    },
    spec: {
      nodeName: 'node-1',
      containers: [
        { name: 'member', image: 'quorate:1', env: [{ name: 'PASSWORD', value: planted.variable }] },
        { name: 'sidecar', image: 'sidecar:1', args: [`--key=${planted.argument}`] },
      ],
    },
    status: {
      phase: 'Running',
      conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: '2026-01-02T03:04:05Z' }],
      containerStatuses: [{ name: 'member', restartCount: 0, state: { waiting: { message: planted.argument } } }],
    },
  };
}
