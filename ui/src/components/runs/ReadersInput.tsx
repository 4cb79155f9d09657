import { CheckedInput } from '../form/CheckedInput'
import { readersProblem } from './readers'

interface Props {
  description: string
  value: string
  onChange: (value: string) => void
  error?: string
}

/** The field for the number of readers of a task, a restore or a verification. */
export function ReadersInput({ description, value, onChange, error }: Props) {
  return (
    <CheckedInput
      label="Readers"
      description={`${description} A number, or “auto”.`}
      placeholder="1"
      value={value}
      check={readersProblem}
      onChange={onChange}
      error={error}
      autoCapitalize="none"
    />
  )
}
