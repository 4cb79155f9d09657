import { Button, Menu, TextInput } from '@mantine/core'
import { type ReactNode, useEffect, useRef, useState } from 'react'
import { hasText } from '../../api/list'
import { count } from '../../text/format'
import { IconChevron, IconSearch } from '../icons'
import { searchFieldId } from '../page/shortcuts'
import './filter.css'

/** One value of a filter. */
export interface Choice {
  value: string
  label: string
  /** Number of matching rows, if known. */
  count?: number
}

interface BarProps {
  /** Names the searched fields, such as "Name, ID or address". */
  hint: string
  text: string
  /** Called after a short pause in typing. */
  onText: (text: string) => void
  /** Whether any filter is active. */
  filtered: boolean
  onClear: () => void
  children: ReactNode
}

const typingPause = 180

/** The search field and the filters above a list. */
export function FilterBar({ hint, text, onText, filtered, onClear, children }: BarProps) {
  const [typed, setTyped] = useState(text)
  const reported = useRef(text)
  const callback = useRef(onText)
  callback.current = onText
  useEffect(() => {
    if (text === reported.current) return
    reported.current = text // the URL was changed from outside this field
    setTyped(text)
  }, [text])
  useEffect(() => {
    if (typed.trim() === reported.current) return
    const timer = setTimeout(() => {
      reported.current = typed.trim()
      callback.current(typed.trim())
    }, typingPause)
    return () => clearTimeout(timer)
  }, [typed])
  return (
    <div className="filters" role="search">
      <TextInput
        id={searchFieldId}
        className="filters-text"
        type="search"
        aria-label={hint}
        placeholder={hint}
        size="xs"
        leftSection={<IconSearch size={16} aria-hidden="true" />}
        value={typed}
        onChange={(e) => setTyped(e.currentTarget.value)}
        onKeyDown={(e) => {
          if (e.key !== 'Escape') return
          if (typed === '') e.currentTarget.blur()
          else setTyped('')
          e.stopPropagation()
        }}
        autoComplete="off"
        spellCheck={false}
      />
      {children}
      {filtered && (
        <Button variant="subtle" color="gray" className="filters-clear" onClick={onClear}>
          Clear
        </Button>
      )}
    </div>
  )
}

interface FilterProps {
  name: string
  choices: Choice[]
  values: string[]
  onChange: (values: string[]) => void
}

/** A menu with more values gets a search field. */
const maxUnsearched = 15

/** A menu of values. Rows match if they have any of the selected ones. */
export function Filter({ name, choices, values, onChange }: FilterProps) {
  const unlistedChoices: Choice[] = values
    .filter((v) => choices.every((c) => c.value !== v))
    .map((value) => ({ value, label: value }))
  const shown = [...choices, ...unlistedChoices]
  const singleLabel = values.length === 1 ? shown.find((c) => c.value === values[0])?.label : undefined
  const [typed, setTyped] = useState('')
  const found = shown.filter(({ label }) => hasText(typed.trim(), label))

  return (
    <Menu closeOnItemClick={false} onClose={() => setTyped('')}>
      <Menu.Target>
        <Button
          variant="default"
          className={values.length > 0 ? 'filter is-set' : 'filter'}
          rightSection={<IconChevron size={15} aria-hidden="true" />}
        >
          {name}
          {values.length > 0 && <b>{singleLabel ?? values.length}</b>}
        </Button>
      </Menu.Target>
      <Menu.Dropdown aria-label={name}>
        {shown.length > maxUnsearched && (
          <Menu.Search
            aria-label={`Search in ${name}`}
            placeholder="Search"
            value={typed}
            onChange={(e) => setTyped(e.currentTarget.value)}
          />
        )}
        {found.length === 0 && <p className="filter-none">No options</p>}
        <Menu.CheckboxGroup value={values} onChange={onChange}>
          {found.map((choice) => (
            <Menu.CheckboxItem
              key={choice.value}
              value={choice.value}
              closeMenuOnClick={false}
              rightSection={
                choice.count === undefined ? undefined : <span className="filter-count">{count(choice.count)}</span>
              }
            >
              {choice.label}
            </Menu.CheckboxItem>
          ))}
        </Menu.CheckboxGroup>
      </Menu.Dropdown>
    </Menu>
  )
}
