import { Button } from '@mantine/core'
import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { lines } from '../../text/lines'
import type { SectionProps } from './draft'
import { FolderPicker } from './FolderPicker'
import { type FolderSource, useFolder, useHasNoAgent } from './folders'

/**
 * Offers the folders of a client. Without an agent, only those of a backup manager can be
 * listed. They appear on request, so that nobody takes them for the client's.
 */
export function ClientFolders({ reader, draft, set, task }: { reader: FolderSource } & Omit<SectionProps, 'errors'>) {
  const [requested, setRequested] = useState(task !== undefined)
  const noAgent = useHasNoAgent(draft)
  const node = useFolder(reader, '/').data?.node
  if (noAgent === undefined) return null

  const { client } = draft
  const foreign = noAgent && node !== client
  const machine = node ?? 'a backup manager'
  const paths = lines(draft.paths)
  const toggle = (path: string) =>
    set({ paths: (paths.includes(path) ? paths.filter((one) => one !== path) : [...paths, path]).join('\n') })

  return (
    <>
      {foreign && (
        <section className="no-agent" aria-label="No agent">
          <p>
            <b>{client} has no agent.</b> This task reads its paths on {machine}, not on {client}. That is right only if
            the files of {client} are mounted there.
          </p>
          {!requested && (
            <div className="drawer-actions">
              <Button renderRoot={(props) => <Link to="/clients" search={{ machine: client }} {...props} />}>
                Install an agent
              </Button>
              <Button variant="default" onClick={() => setRequested(true)}>
                Show the folders of {machine}
              </Button>
            </div>
          )}
        </section>
      )}
      {(!foreign || requested) && (
        <FolderPicker
          key={JSON.stringify(reader)}
          reader={reader}
          start={task?.source.paths?.[0] ?? '/'}
          paths={paths}
          onOtherMachine={foreign}
          onToggle={toggle}
        />
      )}
    </>
  )
}
