import type { Account } from '../../api/types'
import { capitalise } from '../../text/format'
import { StateBadge } from '../status/StateBadge'
import { accountStates, lookOf } from '../status/states'
import { mergeServers, ServerNames } from './ServerNames'
import './sync.css'

/** An account is green only if the cluster keeps it in sync, and has seen no difference. */
export function accountLook({ server, state, differs, managed, reason, unended }: Account, waiting: string[] = []) {
  if (state === 'linked' && differs) return accountStates.differs
  if (state === 'linked' && managed && !reason && !unended)
    return waiting.includes(server) ? accountStates.waiting : accountStates.synced

  const look = lookOf(accountStates, state)
  return differs ? { ...accountStates.differs, word: look.word } : look
}

function rightsText({ state, enabled, groups, roles }: Account, ofGroup?: boolean): string {
  if (state === 'missing' || state === 'unknown') return ''

  const names = ofGroup ? (roles ?? ['roles unknown']) : groups
  return `${enabled ? '' : 'disabled; '}${names.join(', ') || (ofGroup ? 'no roles' : 'no groups')}`
}

interface Props {
  /** Name of the user or group. */
  name: string
  accounts: Account[]
  /** The servers that lack the user's password. */
  waiting?: string[]
  ofGroup?: boolean
  /** A row of a list has no reasons, and the cell of one server doesn't name it. */
  within?: 'row' | 'cell'
}

/** Shows a user's groups or a group's roles on servers. Equal accounts share a line, and differences come first. */
export function Accounts({ name, accounts, waiting, ofGroup, within }: Props) {
  if (accounts.length === 0) return <span className="cell-muted">none listed</span>

  const lookAt = (account: Account) => accountLook(account, waiting)
  const lines = mergeServers(accounts, (a) => [a.name, lookAt(a), rightsText(a, ofGroup), within ?? a.reason])
  lines.sort((a, b) => Number(b.differs) - Number(a.differs))
  return (
    <ul className="accounts">
      {lines.map((line) => (
        <li key={`${line.server}/${line.name}`}>
          <StateBadge look={lookAt(line)} title={line.reason} />
          {within !== 'cell' && (
            <div className="account-servers">
              <ServerNames servers={line.servers} brief={within === 'row'} />
            </div>
          )}
          <span>
            {line.name !== name && `as ${line.name}: `}
            {rightsText(line, ofGroup)}
          </span>
          {!within && line.reason && <p className="cell-muted">{capitalise(line.reason)}.</p>}
        </li>
      ))}
    </ul>
  )
}
