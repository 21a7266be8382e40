/** `kubectl quorate plan`: shows the operator's next steps, or previews the steps that a change would cause. */
import type { Command } from 'commander';
import { printJson, printLines } from '../../cli/terminal/output.ts';
import { parseWhole } from '../../cli/terminal/values.ts';
import { isKubeError } from '../../operator/kube/errors.ts';
import type { Stored } from '../../operator/kube/types.ts';
import { type RaftClusterObject, raftClusterKind, readCluster } from '../../operator/observe/cluster-kind.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { type Kubernetes, openKubernetes } from '../access/kubernetes.ts';
import { openMembers } from '../access/members.ts';
import { type OperatorPresence, operatorPresence } from '../access/operator-presence.ts';
import { chooseCluster } from '../clusters.ts';
import { type CommonOptions, warn } from '../common-options.ts';
import { readManifest, tryChange, tryCreation } from '../plan/changed-cluster.ts';
import { type Forecast, forecast } from '../plan/forecast.ts';
import { forecastLines } from '../plan/forecast-lines.ts';
import { observeNow } from '../plan/observe-now.ts';
import { clusterLines } from '../status/cluster-lines.ts';

type Options = CommonOptions & { replicas?: number; readReplicas?: number; image?: string; filename?: string };

/** The RaftCluster as stored and as it would be after the change. Both are the same if no change is requested. */
type Change = { readonly current: Stored<RaftClusterObject> | null; readonly wanted: Stored<RaftClusterObject> };

export function define(command: Command): void {
  command
    .argument('[NAME]', 'name of the RaftCluster; optional if the namespace has only one')
    .option('--replicas <N>', 'preview scaling to this number of voting members', parseWhole)
    .option('--read-replicas <N>', 'preview scaling to this number of read replicas', parseWhole)
    .option('--image <IMAGE>', 'preview an upgrade to this image')
    .option(
      '-f, --filename <FILE>',
      'preview applying this manifest, which may describe a new RaftCluster; - reads standard input',
    )
    .addHelpText(
      'after',
      `
Runs the operator's decision logic on the current state, and changes nothing. Steps after the first assume that each
step succeeds: pods start, and members catch up.

Examples:
  kubectl quorate plan
  kubectl quorate plan db --replicas=5
  kubectl quorate plan -f db.yaml`,
    )
    .action((name: string | undefined) => plan(name, command.optsWithGlobals<Options>()));
}

async function plan(name: string | undefined, options: Options): Promise<void> {
  const kubernetes = await openKubernetes(options);
  try {
    const change = await changeOf(kubernetes, name, options);
    const cluster = readCluster(change.wanted);
    const access = await openMembers(kubernetes, cluster);
    try {
      const [{ observed, templateHashes }, operator] = await Promise.all([
        observeNow(kubernetes, change.current, change.wanted, access.members),
        operatorPresence(kubernetes.api, cluster.metadata.namespace),
      ]);
      const obstacles = access.obstacles();
      // If the user may not query the members, the plugin knows less than the operator, and the plan could be wrong.
      if (obstacles.length > 0) throw new UserError(`cannot compute the plan: ${obstacles.join('; ')}`);
      show(cluster.metadata.name, forecast(observed, templateHashes), operator, options);
    } finally {
      await access.close();
    }
  } catch (error) {
    if (!(error instanceof UserError || isKubeError(error, 'Forbidden')) || !isAsIs(options)) throw error;
    // Fall back to the plan that the operator last wrote to the status, which requires fewer permissions to read.
    const cluster = await chooseCluster(kubernetes, name);
    warn([(error as Error).message, 'showing the status that the operator last reported']);
    printLines(clusterLines(cluster, Date.now()));
    process.exitCode = 1;
  } finally {
    await kubernetes.close();
  }
}

function isAsIs({ replicas, readReplicas, image, filename }: Options): boolean {
  return [replicas, readReplicas, image, filename].every((option) => option === undefined);
}

async function changeOf(kubernetes: Kubernetes, name: string | undefined, options: Options): Promise<Change> {
  const { api, namespace } = kubernetes;
  const { replicas, readReplicas, image, filename } = options;
  const fields = Object.fromEntries(
    Object.entries({ replicas, readReplicas, image }).filter(([, value]) => value !== undefined),
  );
  if (filename === undefined) {
    const { metadata } = await chooseCluster(kubernetes, name);
    const current = await api.get(raftClusterKind, metadata);
    if (current === null) throw new UserError(`RaftCluster ${metadata.name} no longer exists`);
    if (isAsIs(options)) return { current, wanted: current };
    return { current, wanted: await tryChange(kubernetes, current, { ...(current.spec as object), ...fields }) };
  }
  const manifest = await readManifest(filename);
  if (name !== undefined && name !== manifest.name)
    throw new UserError(`${filename} describes RaftCluster ${manifest.name}, not ${name}`, 2);
  const spec = { ...manifest.spec, ...fields };
  const home = options.namespace ?? manifest.namespace ?? namespace;
  const current = await api.get(raftClusterKind, { namespace: home, name: manifest.name });
  if (current === null) return { current, wanted: await tryCreation(kubernetes, { ...manifest, spec }, home) };
  return { current, wanted: await tryChange(kubernetes, current, spec, manifest.rest) };
}

function show(name: string, result: Forecast, operator: OperatorPresence, { output }: Options): void {
  if (output === 'json') {
    // For backward compatibility, the JSON output calls the action `act`.
    const steps = result.steps.map(({ action, ...step }) => ({ act: action, ...step }));
    return printJson({ ...result, steps, operatorActs: operator.kind === 'Unknown' ? null : operator.kind === 'Acts' });
  }
  const lines = forecastLines(name, result);
  if (operator.kind !== 'Absent') return printLines(lines);
  printLines([`No operator is running: ${operator.why}. A running operator would do the following:`, ...lines]);
}
