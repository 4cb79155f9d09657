import { Button, Radio } from '@mantine/core'
import { useQueryClient } from '@tanstack/react-query'
import { type FormEvent, useEffect, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import type { Node } from '../../api/types'
import { Modal } from '../../components/dialog/Dialog'
import { runForEach } from '../../components/page/notify'
import { capitalise, plural } from '../../text/format'
import { modes } from './search'

const modeDescriptions: Record<(typeof modes)[number], string> = {
  active: 'Normal operation.',
  draining: 'Finishes running jobs and gets no new ones. Its data stays.',
  maintenance: 'Runs no jobs and raises no alerts. Its data stays.',
}

interface Props {
  /** The nodes to change. The dialog is open while there are any. */
  ids: string[]
  known: Node[]
  onClose: () => void
  /** Called with the ids that could not be changed. */
  onDone: (failed: string[]) => void
}

/** Sets the mode of one or several nodes. */
export function ModeDialog({ ids, known, onClose, onDone }: Props) {
  const singleNode = ids.length === 1 ? known.find((node) => node.id === ids[0]) : undefined
  const title =
    ids.length === 1 ? `Mode of ${singleNode?.name ?? 'this node'}` : `Mode of ${plural(ids.length, 'node')}`
  return (
    <Modal opened={ids.length > 0} onClose={onClose} title={title} size={440}>
      {ids.length > 0 && <Body ids={ids} now={singleNode?.mode} onClose={onClose} onDone={onDone} />}
    </Modal>
  )
}

function Body({
  ids,
  now,
  onClose,
  onDone,
}: { ids: string[]; now: string | undefined } & Pick<Props, 'onClose' | 'onDone'>) {
  const [mode, setMode] = useState(now ?? '')
  const [busy, setBusy] = useState(false)
  const queries = useQueryClient()
  useEffect(() => setMode(now ?? ''), [now])

  const submit = async (event: FormEvent) => {
    event.preventDefault()
    setBusy(true)
    const failed = await runForEach(
      ids,
      (n) => `Mode of ${plural(n, 'node')} set to ${mode}.`,
      (node) => unwrap(api.PATCH('/v1/nodes/{node}', { params: { path: { node } }, body: { mode: mode as 'active' } })),
    )
    void queries.invalidateQueries({ queryKey: keys.all('nodes') })
    onDone(failed)
    onClose()
  }

  return (
    <form onSubmit={submit} className="dialog">
      <Radio.Group value={mode} onChange={setMode} aria-label="Mode">
        <div className="choices">
          {modes.map((value) => (
            <Radio key={value} value={value} label={capitalise(value)} description={modeDescriptions[value]} />
          ))}
        </div>
      </Radio.Group>
      <div className="dialog-buttons">
        <Button variant="default" onClick={onClose}>
          Cancel
        </Button>
        <Button type="submit" disabled={mode === '' || mode === now} loading={busy}>
          Set mode
        </Button>
      </div>
    </form>
  )
}
