import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { useSend } from '../../components/change/useSend'
import { Modal } from '../../components/dialog/Dialog'
import { ChangeForm } from '../../components/form/ChangeForm'
import { FormFoot } from '../../components/form/FormFoot'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { notifySuccess } from '../../components/page/notify'
import { SyncSteps, Unsynced } from '../../components/sesam/SyncSteps'
import { diffText } from '../../components/sesam/sync'
import { plural } from '../../text/format'

interface Props {
  /** Names of the servers to sync; an empty list means all managed ones. The dialog is open while this is set. */
  servers: string[] | undefined
  onClose: () => void
}

/** Previews a sync of servers and runs it. */
export function RunDialog({ servers, onClose }: Props) {
  const title =
    servers?.length === 1
      ? `Sync ${servers[0]}`
      : `Sync ${servers?.length ? plural(servers.length, 'server') : 'all managed servers'}`
  return (
    <Modal opened={servers !== undefined} onClose={onClose} title={title} size={640}>
      {servers && <Body servers={servers} onClose={onClose} />}
    </Modal>
  )
}

function Body({ servers, onClose }: { servers: string[]; onClose: () => void }) {
  const serverSelection = servers.length > 0 ? { nodes: servers } : {}
  const dryRun = useQuery({
    queryKey: ['sync', 'dry', ...servers],
    queryFn: () => unwrap(api.POST('/v1/sync', { body: { ...serverSelection, dry_run: true } })),
    staleTime: 0,
    gcTime: 0,
  })
  const { busy, problem, send } = useSend()
  const submit = () =>
    send(async () => {
      const { diffs } = await unwrap(api.POST('/v1/sync', { body: serverSelection }))
      notifySuccess(`Sync of ${plural(diffs.length, 'server')} started.`)
      onClose()
    })
  if (dryRun.error) return <ErrorPanel problem={asProblem(dryRun.error)} onRetry={() => void dryRun.refetch()} />
  if (!dryRun.data) return <p className="cell-muted">Preparing the preview…</p>
  const diffs = dryRun.data.diffs.toSorted((a, b) => b.steps.length - a.steps.length)
  const diffsWithSteps = diffs.filter((diff) => diff.steps.length > 0)
  if (diffs.length === 0) {
    return (
      <div className="dialog">
        <p>No servers are managed. To manage a server, open it on the Servers page.</p>
        <div className="dialog-buttons">
          <Button variant="default" onClick={onClose}>
            Close
          </Button>
        </div>
      </div>
    )
  }
  return (
    <ChangeForm name="sync-run" className="dialog" onSubmit={submit}>
      <p>
        {diffsWithSteps.length === 0
          ? 'There are no known differences. A sync checks the servers again and corrects what differs.'
          : 'Nothing has changed yet. Preview:'}
      </p>
      <div className="dry">
        {diffs.map((diff) => (
          <section key={diff.node} aria-label={diff.node}>
            <h2>
              {diff.node} <span className="cell-muted">{diffText(diff)}</span>
            </h2>
            {diff.stale && (
              <p className="drawer-reason">
                This server is unreachable, so the preview may be out of date. It is synced when it is back.
              </p>
            )}
            <Unsynced of={diff} />
            <SyncSteps diff={diff} brief />
          </section>
        ))}
      </div>
      <FormFoot submitLabel="Sync now" busy={busy} problem={problem} onCancel={onClose} />
    </ChangeForm>
  )
}
