/** The operator's settings, read from flags or environment variables and validated once. */
import { type Command, Option } from 'commander';
import { ConfigError, type Environment, type Flags } from '../platform/process/configuration.ts';
import { bool, hostAndPort, integer, oneOf, type TextType, textMatching } from '../platform/text/values.ts';

export type OperatorConfig = {
  /** The namespace to manage; null for all namespaces. */
  readonly namespace: string | null;
  /** The operator's image; null to read it from the operator's pod. */
  readonly image: string | null;
  readonly workers: number;
  /** Whether the Helm chart provides the alerts for all members. */
  readonly chartAlerts: boolean;
  readonly listen: string;
  readonly leaderElection: boolean;
  readonly leaseName: string;
  /** The namespace of the Lease; null for the operator's namespace. */
  readonly leaseNamespace: string | null;
  readonly logLevel: 'debug' | 'info' | 'warn' | 'error';
  /** The kubeconfig path. If null, uses the pod's service account or, outside a pod, KUBECONFIG or ~/.kube/config. */
  readonly kubeconfig: string | null;
  readonly context: string | null;
};

type Setting<T> = {
  readonly flag: string;
  readonly placeholder: string;
  readonly type: TextType<T>;
  readonly fallback: T;
  readonly help: string;
};

const label = textMatching(/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/, 'a name of lowercase letters, digits and "-"');
const anyText = textMatching(/./, 'a non-empty string');

const settings: { readonly [Name in keyof OperatorConfig]: Setting<OperatorConfig[Name]> } = {
  namespace: {
    flag: 'namespace',
    placeholder: 'NAME',
    type: label,
    fallback: null,
    help: 'Manage RaftClusters only in this namespace; all namespaces if unset',
  },
  image: {
    flag: 'image',
    placeholder: 'IMAGE',
    type: anyText,
    fallback: null,
    help: "Image for clusters that do not set spec.image; the image of the operator's pod if unset",
  },
  workers: {
    flag: 'workers',
    placeholder: 'COUNT',
    type: integer(1, 100),
    fallback: 8,
    help: 'Maximum number of RaftClusters reconciled concurrently. Members, backups and users each have this many workers',
  },
  chartAlerts: {
    flag: 'chart-alerts',
    placeholder: 'true|false',
    type: bool,
    fallback: false,
    help: 'Set to true if the Helm chart installs the member alerts for all clusters. To avoid duplicates, the operator then creates alert rules only for RaftClusters with spec.monitoring.prometheusRule: Enabled',
  },
  listen: {
    flag: 'listen',
    placeholder: 'HOST:PORT',
    type: hostAndPort,
    fallback: '[::]:8080',
    help: 'Address that serves /livez, /readyz and /metrics; [::] listens on all IPv6 and IPv4 addresses',
  },
  leaderElection: {
    flag: 'leader-election',
    placeholder: 'true|false',
    type: bool,
    fallback: true,
    help: 'Reconcile only while holding the leader election Lease; disable only if a single operator runs',
  },
  leaseName: {
    flag: 'lease-name',
    placeholder: 'NAME',
    type: label,
    fallback: 'quorate-operator',
    help: 'Name of the leader election Lease',
  },
  leaseNamespace: {
    flag: 'lease-namespace',
    placeholder: 'NAME',
    type: label,
    fallback: null,
    help: "Namespace of the leader election Lease; the operator's namespace if unset",
  },
  logLevel: {
    flag: 'log-level',
    placeholder: 'LEVEL',
    type: oneOf(['debug', 'info', 'warn', 'error']),
    fallback: 'info',
    help: 'Minimum log level: debug, info, warn or error',
  },
  kubeconfig: {
    flag: 'kubeconfig',
    placeholder: 'FILE',
    type: anyText,
    fallback: null,
    help: "Path of a kubeconfig file; the pod's service account or KUBECONFIG if unset. HTTPS_PROXY is ignored",
  },
  context: {
    flag: 'context',
    placeholder: 'NAME',
    type: anyText,
    fallback: null,
    help: 'Kubeconfig context to use; the current context if unset',
  },
};

const all = Object.entries(settings) as [keyof OperatorConfig, Setting<unknown>][];

export function addOperatorSettings(command: Command): Command {
  for (const [name, { flag, placeholder, help }] of all) {
    const { fallback } = settings[name];
    const more = [variableOf(flag), ...(fallback === null ? [] : [`default ${fallback}`])].join(', ');
    command.addOption(new Option(`--${flag} <${placeholder}>`, `${help} (${more})`));
  }
  return command;
}

/** Reads the flags that were given, for `parseOperatorConfig`. */
export function operatorFlags(command: Command): Flags {
  return Object.fromEntries(
    command.options.map((option) => [option.long!.slice(2), command.getOptionValue(option.attributeName()) as string]),
  );
}

/** @throws ConfigError that lists each invalid setting, its value and the allowed values */
export function parseOperatorConfig(flags: Flags, env: Environment): OperatorConfig {
  const problems: string[] = [];
  const values = all.map(([name, { flag, type, fallback }]) => {
    // An empty variable counts as unset, because manifests often use an empty value to omit a setting.
    const text = flags[flag] ?? (env[variableOf(flag)] || undefined);
    if (text === undefined) return [name, fallback];
    const result = type.safeParse(String(text));
    if (result.success) return [name, result.data];
    const where = flags[flag] === undefined ? variableOf(flag) : `--${flag}`;
    problems.push(`${where}: '${text}' ${result.error.issues[0]!.message}`);
    return [name, fallback];
  });
  if (problems.length > 0) throw new ConfigError(problems);
  return Object.fromEntries(values) as OperatorConfig;
}

function variableOf(flag: string): string {
  return `QUORATE_OPERATOR_${flag.toUpperCase().replaceAll('-', '_')}`;
}
