import { Checkbox, Select } from '@mantine/core'
import { useQueryClient } from '@tanstack/react-query'
import { type FormEvent, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { Repository } from '../../api/types'
import { useEscape } from '../../components/dialog/useEscape'
import { FormFoot } from '../../components/form/FormFoot'
import { useStorages } from '../../components/form/names'
import { useSend } from '../../components/form/useSend'
import { notifyError, notifySuccess } from '../../components/page/notify'

/** Form that continues a repository on a further storage. */
export function ExtendForm({ repository, onDone }: { repository: Repository; onDone: () => void }) {
  const queries = useQueryClient()
  const [storage, setStorage] = useState<string | null>(null)
  const current = (repository.volumes?.at(-1) ?? repository).storages[0]
  const others = useStorages().data?.items.filter(({ name }) => name !== current) ?? []
  useEscape(true, onDone)
  const { busy, problem, send } = useSend()
  const submit = (event: FormEvent) => {
    event.preventDefault()
    void send(async (requestKey) => {
      const extended = await unwrap(
        api.POST('/v1/repositories/{repository}/extend', {
          params: { path: { repository: repository.id } },
          body: { storage: storage ?? undefined },
          headers: { 'Bcm-Request-Id': requestKey },
        }),
      )

      await queries.invalidateQueries({ queryKey: keys.all('repositories') })
      const added = extended.volumes?.at(-1)
      const weaker = added?.weaker ? ` New backups are less protected: the volume has ${added.weaker}.` : ''
      notifySuccess(`${repository.name} continues on ${added?.storages.join(', ')}.${weaker}`)
      onDone()
    })
  }
  return (
    <form className="dialog drawer-form" onSubmit={submit}>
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
      <FormFoot submitLabel="Add volume" busy={busy} problem={problem} fields={['storage']} onCancel={onDone} />
    </form>
  )
}

/** Switches the automatic extension of a repository on and off. */
export function AutoExtend({ repository }: { repository: Repository }) {
  const queries = useQueryClient()
  const cannotWrite = useDisabledReason('data:write')
  const change = async (on: boolean) => {
    try {
      const params = { path: { repository: repository.id } }
      await unwrap(api.PATCH('/v1/repositories/{repository}', { params, body: { auto_extend: on } }))
      await queries.invalidateQueries({ queryKey: keys.all('repositories') })
    } catch (thrown) {
      notifyError('Could not change the repository', thrown)
    }
  }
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
