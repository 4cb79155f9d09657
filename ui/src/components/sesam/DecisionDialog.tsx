import { NativeSelect } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import type { Schemas } from '../../api/types'
import { capitalise, plural } from '../../text/format'
import { useSend } from '../change/useSend'
import { Modal } from '../dialog/Dialog'
import { ChangeForm } from '../form/ChangeForm'
import { FormFoot } from '../form/FormFoot'
import { ErrorPanel } from '../page/ErrorPanel'
import { notifySuccess } from '../page/notify'
import { AccessChanges } from './AccessChanges'
import { type Decision, decisionText, type Scope } from './decisions'
import { ObjectNotes } from './ObjectNotes'
import { originName } from './origin'
import { mergeServers } from './ServerNames'
import { kindLabel } from './sync'

interface Props {
  /** The dialog is open while this is set. */
  decision: Decision | undefined
  onClose: () => void
  onDone?: () => void
}

function scopeLabel({ origins }: Scope): string {
  if (origins.length > 1) return `All ${origins.length} servers with this version`
  return origins[0] === '*' ? 'All servers with an unlinked account' : originName(origins[0]!)
}

/** Previews a decision about conflicts, and then makes exactly the changes that it has shown. */
export function DecisionDialog({ decision, ...props }: Props) {
  return (
    <Modal
      opened={decision !== undefined}
      onClose={props.onClose}
      title={decision && decisionText(decision).label}
      size={720}
    >
      {decision && <Form decision={decision} {...props} />}
    </Modal>
  )
}

function Form({ decision, onClose, onDone }: Props & { decision: Decision }) {
  const { kind, verb, scopes } = decision
  const { busy, problem, send } = useSend()
  const [chosen, setChosen] = useState(0)
  const { names, origins } = scopes[chosen]!
  const { label, effect } = decisionText(decision)
  const subject = names.length === 1 ? `${kindLabel(kind)} ${names[0]}` : plural(names.length, kindLabel(kind))

  const request = { kind, names, [verb]: verb === 'take' ? origins[0] : origins }
  const preview = useQuery({
    queryKey: ['decision', request],
    queryFn: () => unwrap(api.POST('/v1/sync/conflicts/resolve', { body: { ...request, dry_run: true } })),
    staleTime: 'static', // a refresh in the background could replace it just before the click
    gcTime: 0,
  })

  const submit = () =>
    send(async () => {
      const body = { ...request, digest: preview.data?.digest }
      try {
        await unwrap(api.POST('/v1/sync/conflicts/resolve', { body }))
      } catch (thrown) {
        if (asProblem(thrown).status === 412) await preview.refetch()
        throw thrown
      }

      notifySuccess(`Decision about ${subject} saved.`)
      onDone?.()
      onClose()
    })

  return (
    <ChangeForm name="decision" className="dialog" onSubmit={submit}>
      <p>
        <b>{capitalise(subject)}.</b> {effect}
      </p>
      <NativeSelect
        label={verb === 'take' ? 'Version of' : 'On'}
        data={scopes.map((scope, at) => ({ value: String(at), label: scopeLabel(scope) }))}
        value={chosen}
        onChange={(event) => setChosen(Number(event.currentTarget.value))}
      />
      {preview.isPending && <p className="cell-muted">Preparing the preview…</p>}
      {preview.error && <ErrorPanel problem={asProblem(preview.error)} onRetry={() => void preview.refetch()} />}
      {preview.isSuccess && <Effects answer={preview.data} />}
      <FormFoot
        submitLabel={label}
        busy={busy}
        disabled={!preview.isSuccess || !preview.data.decided?.length}
        problem={problem}
        onCancel={onClose}
      />
    </ChangeForm>
  )
}

function Effects({
  answer: { people = [], decided = [], skipped = [], notes },
}: {
  answer: Schemas['ConflictAnswer']
}) {
  const shown = new Set(people.map(({ name, server }) => `${server}/${name}`))
  const others = decided.filter(({ name, server }) => server !== 'cluster' && !shown.has(`${server}/${name}`))
  const describe = (targets: typeof decided) =>
    mergeServers(targets, ({ name, reason }) => [name, reason]).map(({ name, servers, reason }) => ({
      name,
      summary: `on ${servers.join(', ')}`,
      note: reason,
    }))

  return (
    <>
      <AccessChanges people={people} />
      <ObjectNotes title="Decided without a change of access now" objects={describe(others)} />
      <ObjectNotes title="Left out" objects={describe(skipped)} />
      {notes?.map((note) => (
        <p key={note} className="drawer-reason">
          {note}
        </p>
      ))}
    </>
  )
}
