import { type ComponentProps, type FormEvent, type KeyboardEvent } from 'react'

interface Props extends Omit<ComponentProps<'form'>, 'onSubmit'> {
  /** Unique in the source. The browser tests must come across each name. */
  name: string
  onSubmit: () => unknown
}

/** Brings a field into view, also from a closed fold. */
export function showField(field: HTMLElement) {
  for (let fold = field.closest('details'); fold; fold = fold.parentElement?.closest('details') ?? null)
    fold.open = true
  field.focus({ preventScroll: true })
  field.scrollIntoView({ block: 'center' }) // the edges may be covered by the title and the buttons
}

/** In the open list of a field with several values, Enter is meant for the list, even if nothing matches. */
function keepEnterInList(event: KeyboardEvent) {
  const isInList = (event.target as HTMLElement).matches('.mantine-MultiSelect-inputField[data-expanded]')
  if (event.key === 'Enter' && isInList) event.preventDefault()
}

/** A form that sends a change, but only while all of its fields are valid. */
export function ChangeForm({ onSubmit, ...rest }: Props) {
  const submit = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault()
    event.stopPropagation() // React passes it on to a form that has opened this one's dialog

    const invalid = event.currentTarget.querySelector<HTMLInputElement>('input:invalid, textarea:invalid')
    if (!invalid) return void onSubmit()

    showField(invalid)
    if (!invalid.validity.customError) invalid.reportValidity() // half a date, which only the browser can see
  }

  return <form {...rest} onSubmit={submit} onKeyDown={keepEnterInList} noValidate />
}
