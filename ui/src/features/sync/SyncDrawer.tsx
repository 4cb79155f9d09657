import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { SyncState } from '../../api/types'
import { Drawer } from '../../components/dialog/Dialog'
import { Action } from '../../components/page/Action'
import { Ago } from '../../components/page/Ago'
import { Details } from '../../components/page/Details'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { SyncSteps, Unsynced } from '../../components/sesam/SyncSteps'
import { diffText } from '../../components/sesam/sync'
import { capitalise, dateTime, plural } from '../../text/format'
import { revisionText, SyncBadge } from './columns'

interface Props {
  /** Name of the server; "" when the drawer is closed. */
  server: string
  state: SyncState | undefined
  onClose: () => void
  onRun: (server: string) => void
}

/** Drawer with the sync state of one server and its differences. */
export function SyncDrawer({ server, state, onClose, onRun }: Props) {
  return (
    <Drawer
      opened={server !== ''}
      onClose={onClose}
      size={620}
      title={
        <span className="drawer-title">
          {server} {state && <SyncBadge state={state} />}
        </span>
      }
    >
      {server !== '' && <Body server={server} state={state} onRun={onRun} />}
    </Drawer>
  )
}

function Body({ server, state, onRun }: Omit<Props, 'onClose'>) {
  const cannotRun = useDisabledReason('users:write')
  const managed = state?.cluster_mode === 'managed'
  return (
    <div className="drawer">
      <div className="drawer-actions">
        <Action
          variant="filled"
          onClick={() => onRun(server)}
          disabledReason={managed ? cannotRun : 'This server is standalone. To manage it, open it on the Servers page.'}
        >
          Sync now
        </Action>
        <Link to="/servers/$name" params={{ name: server }} className="drawer-link">
          Server details
        </Link>
        <Link to="/nodes/$name/objects" params={{ name: server }} search={{}} className="drawer-link">
          Objects
        </Link>
      </div>
      {state?.error && <p className="drawer-reason">{state.error}</p>}
      {state && (
        <Details
          rows={[
            ['Mode', capitalise(state.cluster_mode)],
            [
              'Revision',
              managed
                ? `${revisionText(state)}${state.reached_at ? `, reached ${dateTime(state.reached_at)}` : ''}`
                : '–',
            ],
            [
              'Pending passwords',
              state.waiting_passwords > 0
                ? `${plural(state.waiting_passwords, 'user')}: latest password not on the server yet`
                : 'none',
            ],
            ...(state.retry_at
              ? [['Next attempt', <Ago key="again" at={state.retry_at} />] as [string, React.ReactNode]]
              : []),
          ]}
        />
      )}
      <h2>{managed ? 'Differences' : 'Changes if the cluster manages this server without a take-over'}</h2>
      <Diff server={server} index={state?.index} />
    </div>
  )
}

function Diff({ server, index }: { server: string; index: number | undefined }) {
  const cannotRead = useDisabledReason('users:read')
  const diff = useQuery({
    queryKey: [...keys.one('sync', server), 'diff', index],
    queryFn: () => unwrap(api.GET('/v1/sync/{node}/diff', { params: { path: { node: server } } })),
    placeholderData: (before) => before,
    refetchInterval: 5000,
    enabled: cannotRead === undefined,
  })
  if (cannotRead !== undefined) return <p className="cell-muted">{cannotRead}</p>
  if (diff.error) return <ErrorPanel problem={asProblem(diff.error)} onRetry={() => void diff.refetch()} />
  if (!diff.data) return <p className="cell-muted">Comparing…</p>
  return (
    <>
      {diff.data.stale && <p className="drawer-reason">The server is unreachable, so this may be out of date.</p>}
      <Unsynced of={diff.data} />
      {diff.data.steps.length === 0 ? (
        <p className={diff.data.unsynced || diff.data.stale ? 'cell-muted' : 'drawer-note'}>No differences.</p>
      ) : (
        <p className="cell-muted">{capitalise(diffText(diff.data))}.</p>
      )}
      <SyncSteps diff={diff.data} />
    </>
  )
}
