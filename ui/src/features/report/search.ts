import { freeListField, Search, textField } from '../../components/page/search'

/** URL parameters of the report. */
export const reportSearch = new Search({
  /** Such as 2026-01; "" for the last whole month. */
  month: textField(),
  client: freeListField(),
  label: freeListField(),
})
