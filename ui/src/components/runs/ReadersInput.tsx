import { TextInput } from '@mantine/core'

interface Props {
  description: string
  value: string
  onChange: (value: string) => void
  error?: string
}

/** The field for the number of readers of a task, a restore or a verification. */
export function ReadersInput({ description, value, onChange, error }: Props) {
  return (
    <TextInput
      label="Readers"
      description={`${description} A number, or “auto”.`}
      placeholder="1"
      value={value}
      onChange={(e) => onChange(e.currentTarget.value)}
      error={error}
      spellCheck={false}
      autoComplete="off"
      autoCapitalize="none"
    />
  )
}
