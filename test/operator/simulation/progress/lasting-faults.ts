/** Combines edits with faults that never end unless the status asks a person to end them. */
import { TOO_MANY_CPUS } from '../../../../operator/decide/testing/world.ts';
import { type AdminStage, LONG_MS } from '../administrator/stage.ts';
import { type Certificate, readCertificate, type TlsUse, USER_SECRET, writeCertificate } from '../certificates.ts';
import { BROKEN, CRASHING, SLOW } from '../images.ts';
import { LATE_POOL, nodeOf } from '../nodes.ts';
import type { Fields, ObjectStore } from '../object-store.ts';
import { memberPods, requestedMillicores } from '../pods.ts';
import { MISSING_PRIORITY_CLASS } from '../policies.ts';
import { NAMESPACE } from '../stored-cluster.ts';
import { switchSecret } from './advice.ts';

type Incident = (stage: AdminStage) => void | Promise<void>;

const initialCertificate: Certificate = { issuer: 'first', trusted: ['first'], isExpired: false };

/** The likelier ones are listed twice. */
const incidents: readonly Incident[] = [
  editTemplate,
  editTemplate,
  breakTemplate,
  breakTemplate,
  breakDisk,
  breakDisk,
  breakNode,
  breakNode,
  scale,
  hibernate,
  scaleUnderQuota,
];
const tlsIncidents: readonly Incident[] = [expireCertificate, expireCertificate, changeSecret, changeSecret, rotateCa];

/** Creates the user's TLS Secrets, and returns the `spec.tls` that mounts them. */
export function provideCertificates(store: ObjectStore): Fields {
  const provide = (use: TlsUse): Fields => {
    writeCertificate(store, `${USER_SECRET}${use}`, initialCertificate);
    return { mode: 'Secret', secretName: `${USER_SECRET}${use}` };
  };
  return { peer: provide('peer'), client: provide('client') };
}

/** Chooses the settings that a cluster must have from its start. */
export function prepareForLastingFaults({ store, spec, pick, editSpec }: AdminStage): void {
  if (pick([true, false])) editSpec({ tls: provideCertificates(store) });
  if (spec().replicas <= 3 && pick([true, false, false])) editSpec({ scheduling: { defaults: 'Required' } });
}

export async function endureLastingFaults(stage: AdminStage): Promise<void> {
  const { spec, pick, proceed, settleUnattended } = stage;
  const possible = spec().tls.peer.mode === 'Secret' ? [...incidents, ...tlsIncidents] : incidents;
  for (let count = pick([2, 3, 4]); count > 0; count--) {
    await pick(possible)(stage);
    await proceed(pick([0, 3, 8, 15, 25]));
    if (pick([true, false, false])) await settleUnattended();
    if (pick([true, false, false])) deletePod(stage);
    if (pick([true, false, false, false])) {
      await settleUnattended();
      await settleUnattended(LONG_MS);
    }
  }
}

function editTemplate({ editSpec, pick }: AdminStage): void {
  editSpec(
    pick<Fields>([
      { image: pick(['a', 'b', SLOW]) },
      { config: { logLevel: pick(['debug', 'warn']) } },
      { restartedAt: `2030-01-0${pick([1, 2, 3])}T00:00:00Z` },
      { scheduling: { nodeSelector: LATE_POOL } },
    ]),
  );
}

function breakTemplate({ editSpec, pick }: AdminStage): void {
  const volumes = [{ name: 'extra', secret: { secretName: `${USER_SECRET}missing` } }];
  editSpec(
    pick<Fields>([
      { image: BROKEN },
      { image: CRASHING },
      { resources: { requests: { cpu: TOO_MANY_CPUS } } },
      { scheduling: { priorityClassName: MISSING_PRIORITY_CLASS } },
      { podTemplate: { volumes, volumeMounts: [{ name: 'extra', mountPath: '/extra' }] } },
    ]),
  );
}

function scale({ editSpec, pick }: AdminStage): void {
  editSpec(pick([{ replicas: pick([1, 2, 3]) }, { replicas: 5 }, { readReplicas: 1 }]));
}

async function hibernate({ spec, editSpec, settleUnattended }: AdminStage): Promise<void> {
  const { replicas } = spec();
  editSpec({ replicas: 0 });
  await settleUnattended();
  editSpec({ replicas });
}

/** Adds members under a quota that is used up. Smaller members may fit, but only after the rolling update. */
function scaleUnderQuota({ spec, wantedTemplate, policies, trace, pick, editSpec }: AdminStage): void {
  const { replicas, readReplicas } = spec();
  policies.quotaMillicores = (replicas + readReplicas) * requestedMillicores(wantedTemplate('Voters'));
  trace.push(`policy: a CPU quota of ${policies.quotaMillicores}m`);
  editSpec({ replicas: Math.min(5, replicas + 2), resources: { requests: { cpu: pick(['30m', '30m', '100m']) } } });
}

/** A preemption, which no disruption budget stops. */
function deletePod({ store, trace, pick }: AdminStage): void {
  const names = memberPods(store).map(({ metadata }) => metadata.name);
  if (names.length === 0) return;
  const name = pick(names);
  trace.push(`fault: pod ${name}`);
  store.delete('Pod', NAMESPACE, name, {}, true);
}

/** A user who sees the member fail may try an edit before the operator has replaced it. */
async function breakDisk(stage: AdminStage): Promise<void> {
  const { store, members, consequences, trace, pick } = stage;
  const { serving } = consequences.outlook();
  if (serving.length === 0) return;
  const name = pick(serving);
  const diskFault = pick(['Unreadable', 'Unmountable'] as const);
  trace.push(`fault: the disk of ${name} is ${diskFault}`);
  Object.assign(members.directoryOf(name)!, { isDamaged: true, diskFault });
  if (diskFault === 'Unmountable') store.delete('Pod', NAMESPACE, name, {}, true);
  await stage.proceed(pick([0, 10]));
  if (pick([true, false])) editTemplate(stage);
}

function breakNode({ store, nodes, trace, pick }: AdminStage): void {
  const pods = memberPods(store).filter((pod) => nodes.isUp(nodeOf(pod)));
  if (pods.length === 0) return;
  const pod = pick(pods);
  const fault = pick(['Silent', 'Deleted', 'Deleted', 'OutOfService', 'NoDriver', 'Full'] as const);
  trace.push(`fault: ${nodeOf(pod)} of ${pod.metadata.name} is ${fault}`);
  nodes.break(nodeOf(pod), fault);
  if (pick([true, false])) store.delete('Pod', NAMESPACE, pod.metadata.name, {}, true);
}

function expireCertificate(stage: AdminStage): void {
  updateCertificate(stage, stage.pick(['peer', 'client']), () => ({ isExpired: true }));
}

function changeSecret(stage: AdminStage): void {
  const issuer = stage.pick(['first', 'second']);
  switchSecret(stage, stage.pick(['peer', 'client']), { issuer, trusted: [issuer], isExpired: false });
}

/** Replaces the CA inside a Secret, with a bundle that still trusts the previous one. */
function rotateCa(stage: AdminStage): void {
  updateCertificate(stage, stage.pick(['peer', 'client']), ({ trusted }) => ({
    issuer: 'second',
    trusted: [...trusted, 'second'],
  }));
}

function updateCertificate(
  { store, spec, trace }: AdminStage,
  use: TlsUse,
  change: (current: Certificate) => Partial<Certificate>,
): void {
  const name = spec().tls[use].secretName!;
  const current = readCertificate(store, name)!;
  trace.push(`fault: ${name} gets ${JSON.stringify(change(current))}`);
  writeCertificate(store, name, { ...current, ...change(current) });
}
