import { Checkbox, Select } from '@mantine/core'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { useDisabledReason } from '../../api/session'
import type { Repository } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { useEscape } from '../../components/dialog/useEscape'
import { ChangeForm } from '../../components/form/ChangeForm'
import { FormFoot } from '../../components/form/FormFoot'
import { useStorages } from '../../components/form/names'
import { notifyProblem, notifySuccess } from '../../components/page/notify'

/** Form that continues a repository on a further storage. */
export function ExtendForm({ repository, onDone }: { repository: Repository; onDone: () => void }) {
  const [storage, setStorage] = useState<string | null>(null)
  const current = (repository.volumes?.at(-1) ?? repository).storages[0]
  const others = useStorages().data?.items.filter(({ name }) => name !== current) ?? []
  useEscape(true, onDone)
  const { busy, problem, send } = useSend()
  const submit = () =>
    send(async () => {
      const extended = await unwrap(
        api.POST('/v1/repositories/{repository}/extend', {
          params: { path: { repository: repository.id } },
          body: { storage: storage ?? undefined },
        }),
      )

      const added = extended.volumes?.at(-1)
      const weaker = added?.weaker ? ` New backups are less protected: the volume has ${added.weaker}.` : ''
      notifySuccess(`${repository.name} continues on ${added?.storages.join(', ')}.${weaker}`)
      onDone()
    })
  return (
    <ChangeForm name="extend" className="dialog drawer-form" onSubmit={submit}>
      <Select
        label="Storage for new data"
        description="Stored data stays where it is. Backups then need both storages. This can't be undone."
        placeholder="Any suitable storage with room"
        data={others.map(({ name }) => name)}
        value={storage}
        onChange={setStorage}
        error={problem?.fields.storage}
        data-autofocus
      />
      <FormFoot submitLabel="Add volume" busy={busy} problem={problem} onCancel={onDone} />
    </ChangeForm>
  )
}

/** Switches the automatic extension of a repository on and off. */
export function AutoExtend({ repository }: { repository: Repository }) {
  const cannotWrite = useDisabledReason('data:write')
  const { send } = useSend(notifyProblem)
  const params = { path: { repository: repository.id } }
  const change = (on: boolean) =>
    send(() => unwrap(api.PATCH('/v1/repositories/{repository}', { params, body: { auto_extend: on } })))
  return (
    <Checkbox
      label="Continue on another storage when one is full"
      title={cannotWrite}
      disabled={cannotWrite !== undefined}
      checked={repository.auto_extend ?? false}
      onChange={(event) => void change(event.currentTarget.checked)}
    />
  )
}
