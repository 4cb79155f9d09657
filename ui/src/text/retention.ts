import type { Retention } from '../api/types'

/** Retention rules, from the shortest period to the longest. */
export const rules = ['last', 'hourly', 'daily', 'weekly', 'monthly', 'yearly'] as const
export type RuleName = (typeof rules)[number]

const ruleLabels: Record<RuleName, string> = {
  last: 'latest',
  hourly: 'hourly',
  daily: 'daily',
  weekly: 'weekly',
  monthly: 'monthly',
  yearly: 'yearly',
}

/** Describes a retention: "7 daily, 4 weekly". Without rules, everything is kept. */
export function retentionText(retention: Retention | undefined): string {
  const kept = rules
    .filter((rule) => (retention?.[rule] ?? 0) > 0)
    .map((rule) => `${retention![rule]} ${ruleLabels[rule]}`)
  if (retention?.log_hours) kept.unshift(`${logText(retention.log_hours)} of log`)
  return kept.length > 0 ? kept.join(', ') : 'all backups'
}

export const logText = (hours: number) => (hours % 24 === 0 ? `${hours / 24}d` : `${hours}h`)

/** Converts form fields to a retention. Empty fields and 0 mean no rule. */
export function retentionOf(typed: Record<RuleName, string>): Retention {
  const out: Retention = {}
  for (const rule of rules) {
    const n = Number(typed[rule])
    if (Number.isInteger(n) && n > 0) out[rule] = n
  }
  return out
}

/** Converts a retention to form fields. */
export function retentionDraft(retention: Retention | undefined): Record<RuleName, string> {
  return Object.fromEntries(rules.map((rule) => [rule, retention?.[rule] ? String(retention[rule]) : ''])) as Record<
    RuleName,
    string
  >
}
