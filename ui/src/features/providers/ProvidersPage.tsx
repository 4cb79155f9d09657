import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { Schemas } from '../../api/types'
import { Modal } from '../../components/dialog/Dialog'
import { RemoveDialog } from '../../components/dialog/RemoveDialog'
import { Action } from '../../components/page/Action'
import { Empty } from '../../components/page/Empty'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { Page } from '../../components/page/Page'
import { ProviderCard } from './ProviderCard'
import { ProviderForm } from './ProviderForm'
import '../account/account.css'

type Provider = Schemas['Provider']

/** The directories and providers of OpenID Connect whose users can log in. */
export function ProvidersPage() {
  const { data, error, refetch } = useQuery({
    queryKey: keys.all('providers'),
    queryFn: () => unwrap(api.GET('/v1/providers')),
    refetchInterval: 30_000,
  })
  const [editing, setEditing] = useState<Provider | 'new'>()
  const [removing, setRemoving] = useState<Provider[]>([])
  const cannotWrite = useDisabledReason('users:write')
  const provider = editing === 'new' ? undefined : editing
  const close = () => setEditing(undefined)

  return (
    <Page
      title="Providers"
      note="Directories and other services whose users can log in"
      actions={
        <Action variant="filled" onClick={() => setEditing('new')} disabledReason={cannotWrite}>
          Add provider
        </Action>
      }
    >
      {error && <ErrorPanel problem={asProblem(error)} onRetry={() => void refetch()} />}
      {data?.total === 0 && (
        <Empty title="No providers yet">
          With one, people log in with their company account, and lose their access when they leave.
        </Empty>
      )}
      <div className="account">
        {data?.items.map((p) => (
          <ProviderCard key={p.id} provider={p} onEdit={() => setEditing(p)} onRemove={() => setRemoving([p])} />
        ))}
      </div>
      <Modal opened={editing !== undefined} onClose={close} title={provider ? `Edit ${provider.name}` : 'Add provider'}>
        {editing && <ProviderForm provider={provider} onClose={close} />}
      </Modal>
      <RemoveDialog
        singularNoun="provider"
        objects={removing}
        remove={(id) => unwrap(api.DELETE('/v1/providers/{provider}', { params: { path: { provider: id } } }))}
        onClose={() => setRemoving([])}
        onDone={() => {}}
      >
        <p>You can only remove a provider that has no users.</p>
      </RemoveDialog>
    </Page>
  )
}
