import { Link } from '@tanstack/react-router'
import { type ReactNode, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { useDisabledReason } from '../../api/session'
import type { Schemas } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { Action } from '../../components/page/Action'
import { Code, Details } from '../../components/page/Details'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { capitalise, plural } from '../../text/format'

type Provider = Schemas['Provider']

interface Props {
  provider: Provider
  onEdit: () => void
  onRemove: () => void
}

/** One provider, with what can be done about it. */
export function ProviderCard({ provider, onEdit, onRemove }: Props) {
  const cannotWrite = useDisabledReason('users:write')
  const [findings, setFindings] = useState<Schemas['ProviderCheck'][]>([])
  const [forcing, setForcing] = useState(false)
  const { busy, problem, send } = useSend()
  const params = { path: { provider: provider.id } }

  const test = async () => setFindings((await unwrap(api.POST('/v1/providers/{provider}/test', { params }))).checks)
  const sync = async (force: boolean) => {
    const done = await unwrap(api.POST('/v1/providers/{provider}/sync', { params, body: { force } }))
    setFindings([
      { ok: true, text: `${plural(done.asked, 'user')} checked` },
      ...done.changes.map((c) => ({ ok: c.action !== 'hold', text: `${c.action} ${c.user}: ${c.detail}` })),
    ])
  }
  const toggle = async () => {
    await unwrap(api.PATCH('/v1/providers/{provider}', { params, body: { enabled: !provider.enabled } }))
  }
  const actions: [string, () => void][] = [
    ['Test', () => void send(test)],
    ['Confirm users now', () => void send(() => sync(false))],
    ['Edit', onEdit],
    [provider.enabled ? 'Disable' : 'Enable', () => void send(toggle)],
    ['Remove…', onRemove],
  ]
  if (provider.held > 0) actions.unshift([`Suspend ${plural(provider.held, 'user')}…`, () => setForcing(true)])

  return (
    <section className="card card-pad dialog" aria-label={provider.name} aria-busy={busy}>
      <h2>{provider.name}</h2>
      <Details rows={facts(provider)} />
      <div className="drawer-actions">
        {actions.map(([label, act]) => (
          <Action key={label} onClick={act} disabledReason={cannotWrite}>
            {label}
          </Action>
        ))}
      </div>
      {problem && <ErrorPanel problem={problem} />}
      <div role="status">
        {findings.map(({ ok, text }) => (
          <p key={text} className={ok ? undefined : 'form-error'}>
            {ok ? '✓' : '✗'} {capitalise(text)}
          </p>
        ))}
      </div>
      <ConfirmTyped
        opened={forcing}
        onClose={() => setForcing(false)}
        title={`Suspend ${plural(provider.held, 'user')}?`}
        confirmLabel="Suspend"
        onConfirm={() => sync(true)}
      >
        <p>
          So many leavers at once may be a fault of the provider. Their sessions end, and their tokens stop working.
        </p>
      </ConfirmTyped>
    </section>
  )
}

function facts(p: Provider): [string, ReactNode][] {
  const trouble = p.error ? `Failing: ${p.error}` : p.held > 0 ? `${plural(p.held, 'user')} may have left` : 'Enabled'
  const rows: [string, ReactNode][] = [
    ['Status', p.enabled ? trouble : 'Disabled'],
    p.type === 'ldap' ? ['Credential', p.credential] : ['Issuer', <Code key="issuer">{p.issuer}</Code>],
    ['Users', String(p.users)],
    [
      'Groups',
      <Link key="groups" to="/groups">
        {p.mappings.map(({ from, group }) => `${from} gives ${group}`).join('; ') || 'None, so nobody can log in'}
      </Link>,
    ],
  ]
  if (p.type === 'ldap') return rows

  const uris = p.redirect_uris.map((uri) => <Code key={uri}>{uri}</Code>)
  return [...rows, ['Redirect URIs', uris.length > 0 ? uris : 'None. Set the console’s address in the settings.']]
}
