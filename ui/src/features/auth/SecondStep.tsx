import { Button, TextInput } from '@mantine/core'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import type { Schemas } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { IconError } from '../../components/icons'
import { capitalise } from '../../text/format'
import { presentPasskey } from './passkey'

interface Props {
  challenge: Schemas['SecondFactor']
  onDone: () => Promise<void>
  onBack: () => void
}

/** Asks for a second factor after the password. */
export function SecondStep({ challenge: { ticket, passkey }, onDone, onBack }: Props) {
  const [code, setCode] = useState('')
  const { busy, problem, send } = useSend()
  const finish = (proof: () => Promise<Omit<Schemas['LoginEnd'], 'ticket'>>) =>
    void send(async () => {
      await unwrap(api.POST('/v1/login/finish', { body: { ticket, ...(await proof()) } }))
      await onDone()
    })

  return (
    <form
      className="login-card card"
      aria-label="Second factor"
      onSubmit={(event) => {
        event.preventDefault()
        finish(async () => ({ code }))
      }}
    >
      <h1>Second factor</h1>
      {passkey && (
        <Button size="sm" onClick={() => finish(async () => ({ passkey: await presentPasskey(passkey) }))}>
          Use a passkey
        </Button>
      )}
      <TextInput
        label="Code of your app, or a recovery code"
        size="sm"
        autoComplete="one-time-code"
        value={code}
        onChange={(event) => setCode(event.currentTarget.value)}
        autoFocus
      />
      {problem && (
        <p className="login-problem" role="alert">
          <IconError size={17} aria-hidden="true" />
          {capitalise(problem.message)}
        </p>
      )}
      <Button type="submit" size="sm" variant={passkey ? 'default' : 'filled'} loading={busy} disabled={code === ''}>
        Log in
      </Button>
      <Button size="sm" variant="subtle" onClick={onBack}>
        Back
      </Button>
    </form>
  )
}
