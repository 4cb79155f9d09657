type Row = Record<string, unknown>

const isObject = (value: unknown): value is Row => typeof value === 'object' && value !== null && !Array.isArray(value)

/** The columns that say what a row is about. The last one comes first. */
const leading = ['status', 'task', 'client', 'name']

function flatten(row: Row, prefix = ''): [string, unknown][] {
  return Object.entries(row).flatMap(([name, value]) =>
    isObject(value) ? flatten(value, `${prefix}${name}.`) : [[prefix + name, value] as [string, unknown]],
  )
}

function textOf(value: unknown): string {
  if (Array.isArray(value)) return value.map(textOf).join(', ')
  return isObject(value) ? JSON.stringify(value) : String(value ?? '')
}

/** Quotes a cell. A text that a spreadsheet would run as a formula gets an apostrophe in front. */
function cell(value: unknown): string {
  const text = typeof value === 'number' ? String(value) : textOf(value).replace(/^(?=\s*[=+\-@])/, "'")
  return /[",;\t\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text
}

/** Returns objects as CSV, with a column for each field. Nested fields get names such as stats.bytes. */
export function csvOf(objects: object[]): string {
  const rows = objects.map((object) => new Map(flatten(object as Row)))
  const titles = [...new Set(rows.flatMap((row) => [...row.keys()]))].sort(
    (a, b) => leading.indexOf(b) - leading.indexOf(a) || (a < b ? -1 : 1),
  )

  return [titles, ...rows.map((row) => titles.map((title) => row.get(title)))]
    .map((values) => `${values.map(cell).join(',')}\n`)
    .join('')
}
