import { Button } from '@mantine/core'
import { useSearch } from '@tanstack/react-router'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { useMe } from '../../api/session'
import { useSend } from '../../components/change/useSend'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { Page } from '../../components/page/Page'
import { Secret } from '../../components/page/Secret'

/** Confirms "bcm login --browser", and shows the ticket for it. */
export function CommandLinePage() {
  const { challenge = '' } = useSearch({ strict: false }) as { challenge?: string }
  const [ticket, setTicket] = useState('')
  const { busy, problem, send } = useSend()
  const confirm = () =>
    void send(async () => setTicket((await unwrap(api.POST('/v1/login/tickets', { body: { challenge } }))).ticket))

  return (
    <Page title="Log in on the command line" note={`As ${useMe().user.name}`}>
      <section className="card card-pad dialog">
        <p>
          Continue only if you have just run <code>bcm login --browser</code> yourself. Give the ticket to nobody:
          whoever sent you this address could act as you.
        </p>
        {problem && <ErrorPanel problem={problem} />}
        {ticket ? (
          <Secret label="Paste this ticket into your terminal" text={ticket} />
        ) : (
          <div className="dialog-buttons">
            <Button onClick={confirm} loading={busy}>
              Show the ticket
            </Button>
          </div>
        )}
      </section>
    </Page>
  )
}
