import { useState } from 'react'
import { asProblem } from '../../api/problem'
import { Postponed } from '../change/useSend'

export const keepBackupsHeader = 'Bcm-Keep-Backups'

/** The effects that the server wants confirmed, by the field that its refusal names, and the label of the button. */
const labels: Record<string, string> = {
  [keepBackupsHeader]: 'Save and delete backups',
  allow_overlap: 'Save and share the folder',
}

/** An effect of a change that the user has to confirm. */
export interface Effect {
  field: string
  /** Completes "This will". */
  text: string
  label: string
}

/** Tracks the effects about which a form has asked. Sending the same values again confirms them. */
export function useConfirmations(values: object) {
  const [asked, setAsked] = useState<{ values: object; effects: Effect[] }>()
  const effects = asked?.values === values ? asked.effects : []

  async function asking<R>(send: () => Promise<R>): Promise<R> {
    try {
      return await send()
    } catch (thrown) {
      const [field = '', text = ''] = Object.entries(asProblem(thrown).fields)[0] ?? []
      const label = labels[field]
      if (!label) throw thrown

      setAsked({ values, effects: [...effects, { field, text: text[0]!.toLowerCase() + text.slice(1), label }] })
      throw new Postponed()
    }
  }

  return { asking, effect: effects.at(-1), isConfirmed: (field: string) => effects.some((e) => e.field === field) }
}
