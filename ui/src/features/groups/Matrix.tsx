import { IconCheck } from '../../components/icons'
import { capitalise } from '../../text/format'
import { areas, exists, hasRight, toggleRight, verbs } from './rights'

interface Props {
  rights: string[]
  /** Called with the new rights. Without it, the matrix is read-only. */
  onChange?: (rights: string[]) => void
}

/** The rights of a group as a table of areas and actions. */
export function Matrix({ rights, onChange }: Props) {
  return (
    <div className="matrix-box">
      <table className="matrix" aria-label="Rights">
        <thead>
          <tr>
            <th scope="col">Area</th>
            {verbs.map((verb) => (
              <th key={verb} scope="col">
                {capitalise(verb)}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {areas.map(({ area, description }) => (
            <tr key={area}>
              <th scope="row" title={description}>
                {capitalise(area)}
                <small>{description}</small>
              </th>
              {verbs.map((verb) => (
                <td key={verb}>
                  {exists(area, verb) && <Cell area={area} verb={verb} rights={rights} onChange={onChange} />}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

function Cell({ area, verb, rights, onChange }: Props & { area: string; verb: string }) {
  const granted = hasRight(rights, area, verb)
  if (!onChange) {
    return granted ? (
      <IconCheck size={15} role="img" aria-label={`${area} ${verb}: yes`} />
    ) : (
      <span className="cell-muted" aria-label={`${area} ${verb}: no`} role="img">
        –
      </span>
    )
  }
  return (
    <span className="grid-box">
      <input
        type="checkbox"
        aria-label={`${area} ${verb}`}
        checked={granted}
        disabled={rights.includes('*')}
        onChange={(event) => onChange(toggleRight(rights, area, verb, event.currentTarget.checked))}
      />
    </span>
  )
}
