import { freeListField, listField, Search, textField } from '../../components/page/search'

export const severities = ['critical', 'warning', 'notice'] as const

/** URL parameters of the list of alerts. */
export const alertSearch = new Search({
  q: textField(),
  severity: listField(severities),
  kind: freeListField(),
  /** Id of the alert whose drawer is open. */
  alert: textField(),
})
