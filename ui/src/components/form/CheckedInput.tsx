import { Textarea, type TextareaProps, TextInput, type TextInputProps } from '@mantine/core'
import { type ReactNode, useEffect, useLayoutEffect, useRef, useState } from 'react'
import { type Check } from './checks'

interface Checked {
  value: string
  onChange: (text: string) => void
  /** The form isn't sent while it finds a fault. The text stays as it was typed. */
  check: Check | undefined
  /** What the manager has said about the value. */
  error?: ReactNode
}

function useCheck<E extends HTMLInputElement | HTMLTextAreaElement>({ value, onChange, check, error }: Checked) {
  const ref = useRef<E>(null)
  const fault = check?.(value)
  useLayoutEffect(() => ref.current?.setCustomValidity(fault ?? ''), [fault])

  // The first text in an empty field isn't wrong until the user leaves the field, or sends the form.
  const [unfinished, setUnfinished] = useState(value === '')
  useEffect(() => {
    const finish = () => setUnfinished(false)
    const form = ref.current?.form
    form?.addEventListener('submit', finish)
    return () => form?.removeEventListener('submit', finish)
  }, [])

  return {
    ref,
    value,
    error: (unfinished ? undefined : fault) ?? error,
    spellCheck: false,
    autoComplete: 'off',
    onChange: (event: { currentTarget: E }) => onChange(event.currentTarget.value),
    onBlur: () => setUnfinished(unfinished && value === ''),
  }
}

/** A field whose text stands for a number, a duration or another value with a form. */
export function CheckedInput({
  value,
  onChange,
  check,
  error,
  ...rest
}: Checked & Omit<TextInputProps, keyof Checked>) {
  return (
    <TextInput
      {...rest}
      {...useCheck<HTMLInputElement>({ value, onChange, check, error })}
      data-validated={Boolean(check) || undefined}
    />
  )
}

/** Like CheckedInput, with one entry per line. */
export function CheckedLines({ value, onChange, check, error, ...rest }: Checked & Omit<TextareaProps, keyof Checked>) {
  return (
    <Textarea
      {...rest}
      {...useCheck<HTMLTextAreaElement>({ value, onChange, check, error })}
      data-validated={Boolean(check) || undefined}
    />
  )
}
