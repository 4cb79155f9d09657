import { Button, Select } from '@mantine/core'
import { CheckedInput } from '../../components/form/CheckedInput'
import { type Check, wholeNumber } from '../../components/form/checks'
import { Weekdays } from '../../components/form/Weekdays'
import { newRule, type RuleDraft, ruleProblem } from './draft'

interface Props {
  rules: RuleDraft[]
  onChange: (rules: RuleDraft[]) => void
  error?: string
}

const days = [
  { value: 'every', label: 'Every day' },
  { value: 'weekdays', label: 'Selected weekdays' },
  { value: 'month', label: 'Day of the month' },
]

const ordinalOptions = [
  { value: '', label: 'Every' },
  { value: '1', label: '1st' },
  { value: '2', label: '2nd' },
  { value: '3', label: '3rd' },
  { value: '4', label: '4th' },
  { value: '5', label: '5th' },
  { value: '-1', label: 'Last' },
]

const dayOfMonth: Check = (text) =>
  text.trim() === '-1' || !wholeNumber(1, 31)(text)
    ? undefined
    : 'Enter one day from 1 to 31, or -1. For a further day, choose “Add day or time”'

const timesOfDay: Check = (text) =>
  /^[\s,]*(([01]?\d|2[0-3]):[0-5]\d([\s,]+|$))+$/.test(text) ? undefined : 'Enter times such as 02:30, 14:00'

/** Edits the rules of a calendar. The schedule runs whenever one of them matches. */
export function Rules({ rules, onChange, error }: Props) {
  const set = (index: number, change: Partial<RuleDraft>) =>
    onChange(rules.map((rule, i) => (i === index ? { ...rule, ...change } : rule)))
  return (
    <div className="rules">
      {rules.map((rule, i) => (
        <RuleFields
          key={i}
          rule={rule}
          set={(change) => set(i, change)}
          onRemove={rules.length > 1 ? () => onChange(rules.filter((_, k) => k !== i)) : undefined}
        />
      ))}
      {error && <p className="form-error">{error}</p>}
      <Button variant="default" onClick={() => onChange([...rules, newRule])}>
        Add day or time
      </Button>
    </div>
  )
}

function RuleFields({
  rule,
  set,
  onRemove,
}: {
  rule: RuleDraft
  set: (change: Partial<RuleDraft>) => void
  onRemove?: () => void
}) {
  return (
    <div className="drawer-form dialog">
      <div className="rule-row">
        <Select
          label="Days"
          data={days}
          value={rule.on}
          onChange={(on) => set({ on: (on ?? 'every') as RuleDraft['on'] })}
        />
        <CheckedInput
          label="Times"
          description="Separated by commas"
          inputWrapperOrder={['label', 'input', 'description', 'error']}
          placeholder="02:30, 14:00"
          value={rule.at}
          check={timesOfDay}
          onChange={(text) => set({ at: text })}
        />
      </div>
      {rule.on === 'weekdays' && (
        <>
          <Weekdays
            label="Weekdays"
            error={ruleProblem(rule)}
            values={rule.weekdays}
            onChange={(weekdays) => set({ weekdays })}
          />
          <Select
            label="Occurrence in the month"
            data={ordinalOptions}
            value={rule.nth}
            onChange={(nth) => set({ nth: nth ?? '' })}
          />
        </>
      )}
      {rule.on === 'month' && (
        <CheckedInput
          label="Day of the month"
          description="1 to 31, or -1 for the last day. Months without this day are skipped."
          value={rule.day}
          check={dayOfMonth}
          onChange={(text) => set({ day: text })}
          inputMode="numeric"
        />
      )}
      {onRemove && (
        <Button variant="subtle" color="danger" onClick={onRemove}>
          Remove
        </Button>
      )}
    </div>
  )
}
