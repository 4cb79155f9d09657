import type { Settings } from '../../api/types'
import { apiDuration, shortDuration } from '../../text/durations'
import { lines } from '../../text/lines'

const intervalNames = ['prune_every', 'verify_every', 'drill_every', 'scrub_every'] as const

/** The form fields of the settings. */
export interface SettingsDraft {
  prune_every: string
  verify_every: string
  drill_every: string
  scrub_every: string
  verify_percent: string
  drill_files: string
  auto_extend: boolean
  auto_balance: boolean
  required: boolean
  audit_keep: string
  bin_keep: string
  console_urls: string
  zone: string
}

export function draftOf({ maintenance: m, approval, audit, bin, console: place, zone }: Settings): SettingsDraft {
  return {
    prune_every: shortDuration(m.prune_every),
    verify_every: shortDuration(m.verify_every),
    drill_every: shortDuration(m.drill_every),
    scrub_every: shortDuration(m.scrub_every),
    verify_percent: String(m.verify_percent),
    drill_files: String(m.drill_files),
    auto_extend: m.auto_extend ?? false,
    auto_balance: m.auto_balance ?? false,
    required: approval.required,
    audit_keep: shortDuration(audit.keep),
    bin_keep: shortDuration(bin?.keep ?? ''),
    console_urls: place?.urls.join('\n') ?? '',
    zone: zone ?? 'UTC',
  }
}

/** Returns only the changed settings. */
export function changeOf(before: SettingsDraft, draft: SettingsDraft) {
  const maintenance: Partial<Settings['maintenance']> = {}
  for (const field of intervalNames) if (draft[field] !== before[field]) maintenance[field] = apiDuration(draft[field])
  for (const field of ['verify_percent', 'drill_files'] as const)
    if (draft[field] !== before[field]) maintenance[field] = Number(draft[field])
  if (draft.auto_extend !== before.auto_extend) maintenance.auto_extend = draft.auto_extend
  if (draft.auto_balance !== before.auto_balance) maintenance.auto_balance = draft.auto_balance
  return {
    ...(Object.keys(maintenance).length > 0 && { maintenance }),
    ...(draft.required !== before.required && { approval: { required: draft.required } }),
    ...(draft.audit_keep !== before.audit_keep && { audit: { keep: apiDuration(draft.audit_keep) } }),
    ...(draft.bin_keep !== before.bin_keep && { bin: { keep: apiDuration(draft.bin_keep) } }),
    ...(draft.zone !== before.zone && { zone: draft.zone.trim() }),
    ...(draft.console_urls !== before.console_urls && { console: { urls: lines(draft.console_urls) } }),
  }
}
