import { useSearch } from '@tanstack/react-router'
import { useState } from 'react'
import { useDisabledReason } from '../../api/session'
import { IconPlus } from '../../components/icons'
import { Action } from '../../components/page/Action'
import { Empty } from '../../components/page/Empty'
import { Page } from '../../components/page/Page'
import { CheckDialog } from './CheckDialog'
import { checkColumns } from './columns'
import { JobList } from './JobList'

type Kind = 'drills' | 'verifications'

const descriptions: Record<Kind, string> = {
  drills: 'A restore drill restores a sample of a backup and compares it. The node signs the report.',
  verifications: 'A verification reads the stored data of a backup and checks it.',
}

export function DrillsPage() {
  return <ChecksPage kind="drills" />
}

export function VerificationsPage() {
  return <ChecksPage kind="verifications" />
}

/** Lists restore drills or verifications. */
function ChecksPage({ kind }: { kind: Kind }) {
  const cannotRun = useDisabledReason('backups:run')
  const { job } = useSearch({ strict: false }) as { job?: string }
  const [opened, setOpened] = useState(false)
  const drill = kind === 'drills'
  const verb = drill ? 'Run restore drill' : 'Verify backup'
  return (
    <Page
      title={drill ? 'Restore drills' : 'Verifications'}
      note={descriptions[kind]}
      actions={
        <Action
          variant="filled"
          leftSection={<IconPlus size={16} />}
          onClick={() => setOpened(true)}
          disabledReason={cannotRun}
        >
          {verb}
        </Action>
      }
      fullHeight
    >
      <JobList
        key={kind}
        noun={kind}
        singularNoun={drill ? 'restore drill' : 'verification'}
        columns={checkColumns}
        empty={
          <Empty
            title={drill ? 'No restore drills yet' : 'No verifications yet'}
            action={verb}
            onAction={() => setOpened(true)}
            disabledReason={cannotRun}
          >
            {drill
              ? 'A restore drill proves that a backup can be restored. ' +
                'The settings define how often drills run automatically.'
              : 'The settings define how often stored data is verified automatically.'}
          </Empty>
        }
      />
      <CheckDialog kind={kind} opened={opened && !job} onClose={() => setOpened(false)} />
    </Page>
  )
}
