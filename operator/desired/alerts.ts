/**
 * The alerts, declared once. The PrometheusRule of a cluster, that of the chart, and the plain file
 * for any Prometheus (`npm run monitoring`) are all generated from here. Each alert has an entry in
 * docs/operations.md, and a test compares them.
 */
import type { Rule, Select } from './alertRule.ts';
import { CLUSTER_RULES } from './clusterAlertRules.ts';
import { OPERATOR_RULES } from './operatorAlertRules.ts';

/** The series to use: those with these labels; null: all. */
export type Scope = Readonly<Record<string, string>> | null;

interface AlertingRule {
  readonly alert: string;
  readonly expr: string;
  readonly for: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
}

export interface RuleGroup {
  readonly name: string;
  readonly rules: readonly AlertingRule[];
}

/** The web address of docs/operations.md, for people who get an alert; null if it is not known. */
type Runbook = string | null;

/**
 * In the form in which the API server returns it, so that files can be compared: without values
 * that are computed elsewhere.
 */
function alertingRule(
  rule: Rule,
  { select, runbook }: { select: Select; runbook: Runbook },
): AlertingRule {
  const { alert, severity, summary, description } = rule;
  return {
    alert,
    expr: rule.expr(select),
    for: rule.for,
    labels: { severity },
    annotations: {
      summary,
      description,
      ...(runbook === null ? {} : { runbook_url: `${runbook}#${alert.toLowerCase()}` }),
    },
  };
}

function selectIn(scope: Scope): Select {
  const own = Object.entries(scope ?? {}).map(([label, value]) => `${label}="${value}"`);
  return (metric, matchers) => {
    // Every target has an `up`.
    const ours = scope === null && metric === 'up' ? ['walrus_cluster!=""'] : own;
    const all = matchers === undefined ? ours : [...ours, matchers];
    return all.length === 0 ? metric : `${metric}{${all.join(', ')}}`;
  };
}

/** Alerts about the nodes of one cluster, or of all. */
export function clusterAlerts(scope: Scope, runbook: Runbook): readonly RuleGroup[] {
  const how = { select: selectIn(scope), runbook };
  return [{ name: 'walrus', rules: CLUSTER_RULES.map((rule) => alertingRule(rule, how)) }];
}

/** Alerts about the operator, and about the conditions of its clusters. */
export function operatorAlerts(runbook: Runbook): readonly RuleGroup[] {
  const how = { select: selectIn(null), runbook };
  return [
    { name: 'walrus-operator', rules: OPERATOR_RULES.map((rule) => alertingRule(rule, how)) },
  ];
}
