import type { ButtonProps } from '@mantine/core'
import { useQueryClient } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { type MouseEvent, useState } from 'react'
import { api, requestId, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { AlertAction } from '../../api/types'
import { Action } from '../page/Action'
import { notifyError, notifySuccess } from '../page/notify'

type Send = (
  method: string,
  path: string,
  init: object,
) => Promise<{ data?: unknown; error?: unknown; response: Response }>

/** Button that carries out the next step of an alert with one request to the API. */
export function Remedy({ action, about, ...rest }: { action: AlertAction; about: string } & ButtonProps) {
  const queries = useQueryClient()
  const reason = useDisabledReason(action.right)
  const [busy, setBusy] = useState(false)
  const navigate = useNavigate()
  const run = async () => {
    if ('quota' in action.body) {
      // The request only suggests a size. People choose one in the form.
      return navigate({ to: '/repositories', search: { repository: action.path.split('/').at(-1), edit: 'quota' } })
    }

    setBusy(true)
    try {
      const send = api.request as unknown as Send // the server supplies method and path, so they have no type
      await unwrap(
        send(action.method.toLowerCase(), action.path, {
          body: action.body,
          headers: { 'Bcm-Request-Id': requestId() },
        }),
      )
      notifySuccess(`${action.label}: started for ${about}.`)
      await Promise.all([
        queries.invalidateQueries({ queryKey: keys.all('alerts') }),
        queries.invalidateQueries({ queryKey: keys.all('protection') }),
      ])
    } catch (thrown) {
      notifyError(`${action.label}: failed`, thrown)
    } finally {
      setBusy(false)
    }
  }
  return (
    <span className="remedy" onClick={(event: MouseEvent) => event.stopPropagation()}>
      <Action {...rest} loading={busy} onClick={() => void run()} disabledReason={reason}>
        {action.label}
      </Action>
    </span>
  )
}
