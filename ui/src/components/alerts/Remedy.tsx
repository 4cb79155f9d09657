import type { ButtonProps } from '@mantine/core'
import { useNavigate } from '@tanstack/react-router'
import { type MouseEvent } from 'react'
import { api, unwrap } from '../../api/client'
import { useDisabledReason } from '../../api/session'
import type { AlertAction } from '../../api/types'
import { Action } from '../page/Action'
import { notifySuccess } from '../page/notify'

type Send = (
  method: string,
  path: string,
  init: object,
) => Promise<{ data?: unknown; error?: unknown; response: Response }>

/** Button that carries out the next step of an alert with one request to the API. */
export function Remedy({ action, about, ...rest }: { action: AlertAction; about: string } & ButtonProps) {
  const reason = useDisabledReason(action.right)
  const navigate = useNavigate()
  const run = async () => {
    if ('quota' in action.body) {
      // The request only suggests a size. People choose one in the form.
      return navigate({ to: '/repositories', search: { repository: action.path.split('/').at(-1), edit: 'quota' } })
    }

    const send = api.request as unknown as Send // the server supplies method and path, so they have no type
    await unwrap(send(action.method.toLowerCase(), action.path, { body: action.body }))
    notifySuccess(`${action.label}: started for ${about}.`)
  }
  return (
    <span className="remedy" onClick={(event: MouseEvent) => event.stopPropagation()}>
      <Action {...rest} send={run} disabledReason={reason}>
        {action.label}
      </Action>
    </span>
  )
}
