/**
 * Renders a StatefulSet's pod template together with the annotation that saves the proven one. One write carries both,
 * so a crash of the operator never leaves a new template without the proven one.
 */
import { annotations, labels, memberContainer, setLabel } from '../api/names.ts';
import { isReloaderVariable } from '../api/restart-request.ts';
import type { RaftCluster } from '../api/types.ts';
import type { Container } from '../kube/kinds.ts';
import type { TemplateChoice } from '../plan/decision.ts';
import type { PodTemplate } from './pod-template.ts';
import { rescheduleAsReader } from './scheduling.ts';
import type { LiveSet } from './types.ts';

/** Kubernetes allows 256 KiB for all annotations of an object. A larger template is rolled out without trials. */
const MAX_SAVED_BYTES = 200 * 1024;

const unhashedVariable = /^QUORATE_(?:ENDPOINTS|CA|CERT|KEY|REQUIRE_AUTH|IMPORT_ETCD|IMPORT_ETCD_PEERS)$/;

/**
 * @param current the new template
 * @param borrowable the voters' templates, adapted to this StatefulSet
 */
export function renderTemplates(
  cluster: RaftCluster,
  current: PodTemplate,
  live: LiveSet | null,
  choice: TemplateChoice | undefined,
  borrowable: readonly PodTemplate[] = [],
): { readonly template: PodTemplate; readonly annotations?: Readonly<Record<string, string>> } {
  const find = (hash: string): PodTemplate | undefined =>
    [current, live?.savedTemplate, ...borrowable, live?.template].find(
      (one) => one?.metadata?.annotations?.[annotations.templateHash] === hash,
    );
  const proven = choice && find(choice.proven.hash);
  const held = proven !== undefined && choice?.holdsProven ? withUnhashedParts(cluster, proven, current) : current;
  const requests = findMember(live?.template)?.env?.filter(isReloaderVariable) ?? [];
  const template = changeMember(held, ({ env = [] }) => ({
    env: [...env, ...requests.filter(({ name }) => !env.some((own) => own.name === name))],
  }));
  // If no read replica fits with a borrowed template, the corrected spec must still apply to them directly.
  if (choice?.isBorrowed) return { template };
  const saved = JSON.stringify({ ...choice?.proven, template: proven });
  if (proven === undefined || Buffer.byteLength(saved) > MAX_SAVED_BYTES) return { template };
  return { template, annotations: { [annotations.provenTemplate]: saved } };
}

/** The templates of the voters' StatefulSet, with the label and the placement of read replicas. They keep their hash. */
export function lendTemplates(cluster: RaftCluster, voters: LiveSet | null): readonly PodTemplate[] {
  return [voters?.savedTemplate, voters?.template]
    .filter((template) => template !== undefined)
    .map(({ metadata, spec }) => ({
      metadata: { ...metadata, labels: { ...metadata?.labels, [labels.set]: setLabel('Readers') } },
      spec: rescheduleAsReader(cluster, spec!),
    }));
}

/**
 * The image of the pods that work beside serving members: backups, the log archiver and the follower. An image that
 * fails its trials would otherwise stop them. No template stays saved once its image lacks the data format.
 *
 * @param saved the proven template of the voters' StatefulSet
 */
export function provenImageOr(desiredImage: string, saved: PodTemplate | undefined): string {
  return findMember(saved)?.image ?? desiredImage;
}

/** The parts that `templateHash` omits follow the spec in every template. Restart requests stay with their authors. */
function withUnhashedParts({ spec }: RaftCluster, proven: PodTemplate, current: PodTemplate): PodTemplate {
  const { args: currentArgs = [], env: currentEnv = [] } = findMember(current)!;
  const {
    [annotations.requiresAuth]: _,
    [annotations.kubectlRestartedAt]: __,
    ...kept
  } = proven.metadata?.annotations ?? {};
  const auth = spec.authentication === 'Enabled' ? { [annotations.requiresAuth]: 'true' } : {};
  const sizeFlags = spec.config.minFreeSpace === undefined ? ['--min-free-space=', '--resume-free-space='] : [];
  const archiveSize = currentEnv.find(({ name }) => name === 'QUORATE_LOG_ARCHIVE_SIZE');
  const annotated = { ...proven, metadata: { ...proven.metadata, annotations: { ...kept, ...auth } } };
  return changeMember(annotated, ({ args = [], env = [] }) => ({
    args: args.map((arg) => {
      const flag = sizeFlags.find((one) => arg.startsWith(one));
      return flag === undefined ? arg : currentArgs.find((one) => one.startsWith(flag))!;
    }),
    // A variable can refer only to earlier ones, so the unhashed variables keep their position.
    env: env.flatMap((variable) => {
      if (variable.name === 'QUORATE_ENDPOINTS') return currentEnv.filter(({ name }) => unhashedVariable.test(name));
      if (unhashedVariable.test(variable.name) || isReloaderVariable(variable)) return [];
      return [variable.name === archiveSize?.name ? archiveSize : variable];
    }),
  }));
}

function findMember(template: PodTemplate | undefined): Container | undefined {
  return template?.spec?.containers.find(({ name }) => name === memberContainer);
}

function changeMember(template: PodTemplate, change: (member: Container) => Partial<Container>): PodTemplate {
  const containers = template.spec!.containers.map((one) =>
    one.name === memberContainer ? { ...one, ...change(one) } : one,
  );
  return { ...template, spec: { ...template.spec, containers } };
}
