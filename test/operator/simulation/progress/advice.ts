/** A person who does what the status says, and nothing while the status does not name the cause. */
import { type AdminStage, createCluster, deleteNamespace } from '../administrator/stage.ts';
import {
  type Certificate,
  canPeer,
  mountedCertificate,
  readCertificate,
  type TlsUse,
  USER_SECRET,
  writeCertificate,
} from '../certificates.ts';
import type { Live } from '../object-store.ts';
import { findClaim, memberPods } from '../pods.ts';
import { NAMESPACE } from '../stored-cluster.ts';
import type { Obstacle } from './obstacles.ts';

type Advice = {
  /** What the plan or a condition must say. */
  readonly pattern: RegExp;
  /** @param subject the first group of `pattern` */
  readonly follow: (stage: AdminStage, subject: string) => void | Promise<void>;
};

const advice: Readonly<Record<Obstacle, Advice>> = {
  'Unresponsive node': {
    pattern: /bring node (\S+) back, taint it with node.kubernetes.io\/out-of-service, or delete it/,
    follow: ({ nodes, pick, trace }, node) => {
      const choice = pick(['Back', 'OutOfService', 'Deleted'] as const);
      trace.push(`${node} is ${choice}`);
      if (choice === 'Back') nodes.repair(node);
      else nodes.break(node, choice);
    },
  },
  'Missing storage driver': {
    pattern: /not found in the list of registered CSI drivers/,
    follow: ({ nodes }) => nodes.repairAll('NoDriver'),
  },
  'Expired certificate': { pattern: /certificate/, follow: renewCertificates },
  'Insufficient capacity': { pattern: /(exceeded quota|cannot be scheduled)/, follow: makeRoom },
  'Spec that cannot run': {
    pattern:
      /ImagePullBackOff|exec format error|Insufficient cpu|short of processors|exceeded quota|no PriorityClass|secret "\S+" not found|certificate/,
    follow: revertTemplate,
  },
  'Failed trial with one or two voters': {
    pattern: /change spec.restartedAt to try it again/,
    follow: ({ spec, editSpec }) =>
      editSpec({ restartedAt: new Date(Date.parse(spec().restartedAt ?? '2030-01-01') + 1000).toISOString() }),
  },
  'Failed disk of a new read replica': {
    pattern: /(\S+) is not replaced: .*if its disk has failed, delete its PersistentVolumeClaim and its pod/,
    follow: (stage, name) => deleteClaimAndPod(stage, findClaim(stage.store, name)!, name),
  },
  'Deleted claim': {
    pattern: /delete pod (\S+) to move/,
    follow: async ({ store, spec, editSpec, settleUnattended }, pod) => {
      if (spec().replicas < 3) editSpec({ replicas: 3 });
      await settleUnattended();
      store.delete('Pod', NAMESPACE, pod, {}, true);
    },
  },
  'Conflicting volumes': {
    pattern: /(?:to keep the data in|for you to delete volume) (.+?), (?:or delete|left by)/,
    follow: ({ store }, claims) => {
      for (const name of claims.split(/, | and /)) store.delete('PersistentVolumeClaim', NAMESPACE, name);
    },
  },
  'Lost quorum': {
    pattern: /set spec.quorumRecovery.acknowledge to (\w+)/,
    follow: ({ members, spec, editSpec }, acknowledge) => {
      if (spec().quorumRecovery.acknowledge !== acknowledge) members.consents += 1;
      editSpec({ quorumRecovery: { acknowledge } });
    },
  },
  'Lost data': { pattern: /restore a backup|delete and recreate the RaftCluster/, follow: restoreBackup },
};

/** @returns whether the status has advice for the obstacle */
export async function followAdvice(stage: AdminStage, obstacle: Obstacle): Promise<boolean> {
  const { plan, conditions = [] } = stage.cluster.status();
  const lines = [plan?.reason, ...(plan?.blockers ?? []), ...conditions.map(({ message }) => message)];
  const match = advice[obstacle].pattern.exec(lines.join('\n'));
  if (match === null) return false;
  stage.trace.push(`needs a person: ${obstacle}`);
  await advice[obstacle].follow(stage, match[1] ?? '');
  return true;
}

/** Points the spec to a new Secret. */
export function switchSecret({ store, editSpec, trace }: AdminStage, use: TlsUse, certificate: Certificate): void {
  const secretName = `${USER_SECRET}${use}-${store.list('Secret').length}`;
  trace.push(`${secretName} has ${JSON.stringify(certificate)}`);
  writeCertificate(store, secretName, certificate);
  editSpec({ tls: { [use]: { secretName } } });
}

function renewCertificates(stage: AdminStage): void {
  const { store, spec, pick } = stage;
  for (const { metadata } of store.list('Secret')) {
    const certificate = readCertificate(store, metadata.name);
    if (certificate?.isExpired !== true) continue;
    const renewed = { ...certificate, isExpired: false };
    const use = (['peer', 'client'] as const).find((one) => spec().tls[one].secretName === metadata.name);
    if (use !== undefined && pick([true, true, false])) switchSecret(stage, use, renewed);
    else writeCertificate(store, metadata.name, renewed);
  }
}

function revertTemplate(stage: AdminStage): void {
  const { store, members, wantedTemplate, editSpec } = stage;
  editSpec({
    image: 'a',
    resources: { requests: { cpu: '100m' } },
    scheduling: { priorityClassName: null },
    podTemplate: { volumes: [], volumeMounts: [] },
  });
  const serving = memberPods(store).find(({ metadata }) => members.isServing(metadata.name));
  const working = serving === undefined ? null : mountedCertificate(store, serving, 'peer');
  if (working !== null && !canPeer(working, mountedCertificate(store, wantedTemplate('Voters'), 'peer')))
    switchSecret(stage, 'peer', working);
}

function makeRoom(stage: AdminStage, cause: string): void {
  const { store, cluster, spec, nodes, policies, pick, editSpec } = stage;
  if (spec().replicas > 3 && pick([true, false])) return editSpec({ replicas: 3 });
  if (cause === 'exceeded quota') return policies.lift();
  if (nodes.restoreCapacity()) return;
  if (spec().scheduling.defaults === 'Required') return editSpec({ scheduling: { defaults: 'Preferred' } });
  // No other node helps if another member has taken the node with the pod's local disk.
  const [, name = ''] =
    /delete PersistentVolumeClaim \S+ and pod ([\w-]+)/.exec(String(cluster.status().plan?.blockers)) ?? [];
  const claim = findClaim(store, name);
  if (claim === null) return nodes.addNodePerZone();
  deleteClaimAndPod(stage, claim, name);
}

function deleteClaimAndPod({ store, checker }: AdminStage, claim: Live, pod: string): void {
  checker.allowDeletion(claim);
  store.delete(claim.kind, NAMESPACE, claim.metadata.name);
  store.delete('Pod', NAMESPACE, pod, {}, true);
}

async function restoreBackup(stage: AdminStage): Promise<void> {
  const { store } = stage;
  const spec = { ...stage.spec(), bootstrap: { restore: { url: 'https://backups/snapshot' } } };
  const secrets = store.list('Secret').filter(({ metadata }) => metadata.name.startsWith(USER_SECRET));
  await deleteNamespace(stage);
  for (const secret of secrets) store.create(secret);
  createCluster(stage, spec);
}
