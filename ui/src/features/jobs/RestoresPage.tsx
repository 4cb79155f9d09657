import { useNavigate } from '@tanstack/react-router'
import { useLiveText } from '../../api/live'
import { IconFind } from '../../components/icons'
import { Action } from '../../components/page/Action'
import { Empty } from '../../components/page/Empty'
import { Page } from '../../components/page/Page'
import { restoreColumns } from './columns'
import { JobList } from './JobList'

/** Lists all restores. */
export function RestoresPage() {
  const navigate = useNavigate()
  const liveText = useLiveText()
  return (
    <Page
      title="Restores"
      note={`Running and completed restores · ${liveText}`}
      actions={
        <Action variant="filled" leftSection={<IconFind size={16} />} onClick={() => void navigate({ to: '/find' })}>
          Find a file
        </Action>
      }
      fullHeight
    >
      <JobList
        noun="restores"
        singularNoun="restore"
        columns={restoreColumns}
        empty={
          <Empty title="No restores yet" action="Find a file" onAction={() => void navigate({ to: '/find' })}>
            To start a restore, open a backup, browse its files or find a file by name.
          </Empty>
        }
      />
    </Page>
  )
}
