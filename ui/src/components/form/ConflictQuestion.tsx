import { Button } from '@mantine/core'
import { capitalise } from '../../text/format'
import { Question } from './Question'
import type { FieldConflict } from './useDraft'

/** Describes a field whose label or values don't follow from its name and type. */
export interface FieldText {
  label: string
  show?: (value: never) => string
}

/** The descriptions of the fields of a form, by path. */
export type FieldTexts = Record<string, FieldText>

interface Props {
  conflicts: FieldConflict[]
  texts?: FieldTexts
  onTakeTheirs: () => void
}

function valueText(value: unknown): string {
  if (typeof value === 'boolean') return value ? 'yes' : 'no'

  return (Array.isArray(value) ? value.join(', ') : String(value)) || 'empty'
}

/** Asks which values to keep, after the user and somebody else have changed the same fields. */
export function ConflictQuestion({ conflicts, texts = {}, onTakeTheirs }: Props) {
  return (
    <Question>
      <p>
        <b>Not saved yet.</b> While you were editing, somebody else changed the same{' '}
        {conflicts.length === 1 ? 'field' : 'fields'}. Which values do you want to keep?
      </p>
      <table>
        <thead>
          <tr>
            <th scope="col">Field</th>
            <th scope="col">Theirs</th>
            <th scope="col">Yours</th>
          </tr>
        </thead>
        <tbody>
          {conflicts.map(({ path, mine, theirs }) => {
            const label = texts[path]?.label ?? capitalise(path.split('.').at(-1)!.replaceAll('_', ' '))
            const show = texts[path]?.show ?? valueText
            return (
              <tr key={path}>
                <th scope="row">{label}</th>
                <td>{show(theirs as never)}</td>
                <td>{show(mine as never)}</td>
              </tr>
            )
          })}
        </tbody>
      </table>
      <div className="drawer-actions">
        <Button variant="default" onClick={onTakeTheirs}>
          Use their values
        </Button>
        <Button variant="default" type="submit">
          Save my values
        </Button>
      </div>
    </Question>
  )
}
