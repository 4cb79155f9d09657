import { Button } from '@mantine/core'
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import type { Schemas } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { Modal } from '../../components/dialog/Dialog'
import { Ago } from '../../components/page/Ago'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { SecretOnce } from '../../components/page/Secret'
import { plural } from '../../text/format'
import { AddFactor } from './AddFactor'
import './account.css'

const factorsKey = ['factors']

/** The user's second factors. onReady is called when a first one was added, and its recovery codes were shown. */
export function Factors({ onReady }: { onReady?: () => void }) {
  const queries = useQueryClient()
  const { data } = useQuery({ queryKey: factorsKey, queryFn: () => unwrap(api.GET('/v1/me/factors')) })
  const [offer, setOffer] = useState<Schemas['FactorOffer']>()
  const [codes, setCodes] = useState<string[]>()
  const [removing, setRemoving] = useState<Schemas['Factor']>()
  const [renewing, setRenewing] = useState(false)
  const { problem, send } = useSend()

  const begin = (type: string) =>
    void send(async () => setOffer(await unwrap(api.POST('/v1/me/factor-offers', { body: { type } }))))
  const show = ({ recovery_codes: fresh, ...factors }: Schemas['Factors']) => {
    queries.setQueryData(factorsKey, factors)
    setOffer(undefined)
    setCodes(fresh)
  }
  const hideCodes = () => {
    setCodes(undefined)
    onReady?.()
  }
  const remove = async () => {
    await unwrap(api.DELETE('/v1/me/factors/{factor}', { params: { path: { factor: removing!.id } } }))
  }

  return (
    <section className="card card-pad dialog" aria-label="Second factors">
      <h2>Second factors</h2>
      {data?.total === 0 && <p className="cell-muted">You have none, so your password is enough to log in.</p>}
      {data?.items.map((factor) => (
        <div key={factor.id} className="account-row">
          <span>
            {factor.name}{' '}
            <span className="cell-muted">
              {factor.type === 'totp' ? 'App' : 'Passkey'}, added <Ago at={factor.created_at} />
              {factor.stale && '. It belongs to a former address of the console.'}
            </span>
          </span>
          <Button variant="subtle" color="danger" size="compact-xs" onClick={() => setRemoving(factor)}>
            Remove…
          </Button>
        </div>
      ))}
      {data && data.total > 0 && (
        <p className="cell-muted">{plural(data.recovery_codes_left, 'recovery code')} left.</p>
      )}
      {problem && <ErrorPanel problem={problem} />}
      <div className="drawer-actions">
        <Button variant="default" onClick={() => begin('totp')}>
          Add app
        </Button>
        <Button variant="default" onClick={() => begin('passkey')}>
          Add passkey
        </Button>
        {data && data.total > 0 && (
          <Button variant="default" onClick={() => setRenewing(true)}>
            New recovery codes…
          </Button>
        )}
      </div>
      <Modal opened={offer !== undefined} onClose={() => setOffer(undefined)} title="Add a second factor">
        {offer && <AddFactor offer={offer} onAdded={show} onCancel={() => setOffer(undefined)} />}
      </Modal>
      <Modal opened={codes !== undefined} onClose={hideCodes} title="Recovery codes" closeOnClickOutside={false}>
        <SecretOnce
          label="Each replaces a lost device once"
          text={codes?.join('\n') ?? ''}
          note="Keep them apart from your devices."
          onClose={hideCodes}
        />
      </Modal>
      <ConfirmTyped
        opened={renewing}
        onClose={() => setRenewing(false)}
        title="Replace your recovery codes?"
        confirmLabel="Replace codes"
        onConfirm={async () => show(await unwrap(api.POST('/v1/me/recovery-codes')))}
      >
        <p>The codes that you have saved stop working.</p>
      </ConfirmTyped>
      <ConfirmTyped
        opened={removing !== undefined}
        onClose={() => setRemoving(undefined)}
        title={`Remove ${removing?.name}?`}
        confirmLabel="Remove"
        onConfirm={remove}
      >
        <p>You can’t log in with it afterwards.</p>
      </ConfirmTyped>
    </section>
  )
}
