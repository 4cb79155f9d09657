import type { Receiver, ReceiverInput } from '../../api/types'

/** The fields of the form for a receiver. */
export interface Draft {
  name: string
  type: 'email' | 'webhook' | 'chat'
  to: string
  url: string
  severity: string
  alerts: string[]
  hours: string
  weekdays: string[]
  report_at: string
  monthly_report?: boolean
  zone: string
  enabled: boolean
}

export const emptyDraft: Draft = {
  name: '',
  type: 'email',
  to: '',
  url: '',
  severity: 'warning',
  alerts: [],
  hours: '',
  weekdays: [],
  report_at: '',
  zone: Intl.DateTimeFormat().resolvedOptions().timeZone,
  enabled: true,
}

export function draftOf(r: Receiver): Draft {
  const { name, severity, alerts, hours, weekdays, report_at, monthly_report, zone, enabled } = r
  const place = { type: r.type as Draft['type'], to: r.to.join(', '), url: '' }

  return { name, severity, alerts, hours, weekdays, report_at, monthly_report, zone, enabled, ...place }
}

/** Returns the e-mail addresses in a text, which commas, spaces or lines separate. The server parses display names. */
export function addressesOf(text: string): string[] {
  if (text.includes('<')) return [text]

  return text.split(/[\s,;]+/).filter((address) => address !== '')
}

/** Returns the input of the API. An empty URL keeps the current one. */
export function inputOf({ to, url, type, name, ...rest }: Draft): ReceiverInput {
  return {
    ...rest,
    name: name.trim(),
    hours: rest.hours.trim(),
    report_at: rest.report_at.trim(),
    zone: rest.zone.trim(),
    type,
    ...(type === 'email' ? { to: addressesOf(to) } : url.trim() !== '' && { url: url.trim() }),
  }
}
