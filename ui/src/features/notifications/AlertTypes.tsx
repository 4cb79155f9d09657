import { MultiSelect } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'

interface Props {
  value: string[]
  onChange: (value: string[]) => void
  error?: string
}

/** Field to choose types of alerts. */
export function AlertTypes({ value, onChange, error }: Props) {
  const types = useQuery({
    queryKey: keys.all('alert-types'),
    queryFn: () => unwrap(api.GET('/v1/alert-types')),
    staleTime: Infinity,
  })
  const meanings = new Map(types.data?.items.map((type) => [type.name, type.meaning]))
  const names = [...new Set([...meanings.keys(), ...value])]

  return (
    <MultiSelect
      label="Only these types"
      placeholder={value.length === 0 ? 'All types' : ''}
      data={names}
      renderOption={({ option }) => (
        <span>
          {option.value} <span className="cell-muted">{meanings.get(option.value)}</span>
        </span>
      )}
      value={value}
      onChange={onChange}
      error={error}
      searchable
      hidePickedOptions
    />
  )
}
