import { Checkbox } from '@mantine/core'
import { dayName, weekdays } from '../../text/days'
import './weekdays.css'

interface Props {
  label: string
  description?: string
  values: string[]
  error?: string
  /** Called with the chosen days in the order of the week. */
  onChange: (values: string[]) => void
}

/** Checkboxes for the days of a week. */
export function Weekdays({ label, description, values, error, onChange }: Props) {
  return (
    <Checkbox.Group
      label={label}
      description={description}
      error={error}
      value={values}
      onChange={(chosen) => onChange(weekdays.filter((day) => chosen.includes(day)))}
    >
      <div className="weekdays">
        {weekdays.map((day) => (
          <Checkbox key={day} value={day} label={dayName(day)} size="xs" />
        ))}
      </div>
    </Checkbox.Group>
  )
}
