/**
 * The alert type and its conversion to a Prometheus rule. Each alert has its own file and a runbook in docs/runbooks.
 */

/**
 * `critical`: clients are affected or data is at risk; page the on-call engineer. `warning`: handle during working
 * hours. `info`: informational only.
 */
export type Severity = 'critical' | 'warning' | 'info';

/** A page of docs/runbooks, which groups the alerts of one symptom. */
type RunbookPage =
  'availability' | 'data-integrity' | 'disk-space' | 'latency' | 'requests' | 'backups' | 'certificates' | 'operator';

export type Alert = {
  readonly name: string;
  /** The page whose section with the alert's name has the steps to take. */
  readonly runbook: RunbookPage;
  readonly severity: Severity;
  /** How long the condition must hold, as a Prometheus duration. */
  readonly for: string;
  /**
   * Builds the PromQL expression.
   * @param labels the label matchers to add to every selector, without braces, such as
   * `namespace="a",quorate_dev_cluster="b"`; may be empty
   */
  readonly expr: (labels: string) => string;
  /** A one-line summary, which may use `{{ $labels.x }}` templates. */
  readonly summary: string;
  /** The impact on users, and what to check first. */
  readonly description: string;
};

export type RuleGroup = {
  readonly name: string;
  readonly rules: readonly {
    readonly alert: string;
    readonly expr: string;
    readonly for: string;
    readonly labels: Readonly<Record<string, string>>;
    readonly annotations: Readonly<Record<string, string>>;
  }[];
};

/** Returns the alert's section, relative to the repository root. GitHub lowercases the anchors of headings. */
export function runbookPath({ name, runbook }: Alert): string {
  return `docs/runbooks/${runbook}.md#${name.toLowerCase()}`;
}

/**
 * Builds a Prometheus rule group that contains only this alert.
 * @param labels the label matchers to add to every selector; see `Alert.expr`
 */
export function ruleGroup(alert: Alert, labels = ''): RuleGroup {
  return {
    name: alert.name,
    rules: [
      {
        alert: alert.name,
        expr: alert.expr(labels),
        for: alert.for,
        labels: { severity: alert.severity },
        annotations: {
          summary: alert.summary,
          description: alert.description,
          // The chart turns this path into a runbook_url if a base URL is configured.
          runbook: runbookPath(alert),
        },
      },
    ],
  };
}
