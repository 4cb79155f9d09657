import { type ComponentType, type ReactNode, useState } from 'react'
import { useDisabledReason } from '../../api/session'
import type { Conflict, User } from '../../api/types'
import { DecisionDialog } from '../../components/sesam/DecisionDialog'
import { type Decision, decisionText, type Scope, useConflicts, type Verb } from '../../components/sesam/decisions'
import { isRemote } from '../../components/sesam/origin'
import { byNumber } from '../../components/sesam/ServerNames'

/** Returns one scope for each server, with the names there. */
function scopesByServer(targets: { server: string; name: string }[]): Scope[] {
  return [...new Set(targets.map(({ server }) => server))].sort(byNumber).map((origin) => ({
    origins: [origin],
    names: targets.filter(({ server }) => server === origin).map(({ name }) => name),
  }))
}

/** Returns where a decision applies to these users. Earlier decisions can be reversed only for a single user. */
export function scopesFor(verb: Verb, users: User[], conflicts: Conflict[]): Scope[] {
  if (verb === 'take') {
    const names = new Set(users.flatMap((user) => user.accounts.map(({ name }) => name)))
    const sides = conflicts
      .filter(({ kind, name }) => kind === 'user' && names.has(name))
      .flatMap(({ name, sides }) => sides.map(({ origin, decisions }) => ({ name, server: origin, decisions })))
    return scopesByServer(sides.filter(({ decisions }) => decisions?.includes('take')))
  }

  const accountsIn = (state: string, of = users) => of.flatMap((user) => user.accounts.filter((a) => a.state === state))
  const open = scopesByServer(accountsIn('unlinked'))
  const names = users.filter((user) => accountsIn('unlinked', [user]).length > 0).map(({ name }) => name)
  const canReverse = users.length === 1 && !isRemote(users[0]!)
  const decided = canReverse ? scopesByServer(accountsIn(verb === 'link' ? 'local' : 'linked')) : []

  return [...(open.length > 1 ? [{ names, origins: ['*'] }] : []), ...open, ...decided]
}

interface Props {
  users: User[]
  /** Limits the decisions to these servers. */
  servers?: string[]
  button: ComponentType<{ onClick: () => void; disabledReason?: string; children: ReactNode }>
  onDone?: () => void
}

/** Offers the decisions that apply to the accounts of users. */
export function Decisions({ users, servers = [], button: Button, onDone }: Props) {
  const cannotWrite = useDisabledReason('users:write')
  const [open, setOpen] = useState<Decision>()
  const conflicts = useConflicts(!open && users.some(({ differs }) => differs)).data?.items ?? []
  const isShown = ({ origins }: Scope) => servers.length === 0 || ['cluster', ...servers].includes(origins[0]!)
  const decisions = (['link', 'local', 'take'] as const)
    .map((verb) => ({ kind: 'user', verb, scopes: scopesFor(verb, users, conflicts).filter(isShown) }))
    .filter(({ scopes }) => scopes.length > 0)

  return (
    <>
      {decisions.map((decision) => (
        <Button key={decision.verb} onClick={() => setOpen(decision)} disabledReason={cannotWrite}>
          {decisionText(decision).label}…
        </Button>
      ))}
      {decisions.length === 0 && <span>Nothing to decide</span>}
      <DecisionDialog decision={open} onClose={() => setOpen(undefined)} onDone={onDone} />
    </>
  )
}
