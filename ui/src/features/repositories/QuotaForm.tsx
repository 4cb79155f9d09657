import { TextInput } from '@mantine/core'
import { useQueryClient } from '@tanstack/react-query'
import type { FormEvent } from 'react'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import type { Repository } from '../../api/types'
import { useEscape } from '../../components/dialog/useEscape'
import { FormFoot } from '../../components/form/FormFoot'
import { useDraft } from '../../components/form/useDraft'
import { useSend } from '../../components/form/useSend'
import { notifySuccess } from '../../components/page/notify'
import { gibibyte, limitOf, limitProblem, limitText } from '../../text/format'

function draftOf({ quota }: Repository) {
  return { quota: limitText(quota, gibibyte) }
}

const fieldTexts = { quota: { label: 'Quota in GiB' } }

/** Form for the storage quota of a repository. */
export function QuotaForm({ repository, onDone }: { repository: Repository; onDone: () => void }) {
  const queries = useQueryClient()
  const form = useDraft(`repositories/${repository.id}/quota`, draftOf(repository))
  const { quota: typed } = form.values
  const invalid = limitProblem(typed)
  useEscape(true, onDone)
  const { busy, problem, send } = useSend()
  const submit = (event: FormEvent) => {
    event.preventDefault()
    void send(async (requestKey) => {
      const params = { path: { repository: repository.id } }
      await form.save(requestKey, {
        read: () => unwrap(api.GET('/v1/repositories/{repository}', { params })),
        draftOf,
        write: ({ current, before, after, headers }) => {
          // The field shows a rounded quota, so keep the exact one unless the user has edited it.
          const quota = after.quota === before.quota ? current.quota : limitOf(after.quota, gibibyte)
          return unwrap(api.PATCH('/v1/repositories/{repository}', { params, body: { quota }, headers }))
        },
      })

      await queries.invalidateQueries({ queryKey: keys.all('repositories') })
      notifySuccess(`Quota of ${repository.name} updated.`)
      form.forget()
      onDone()
    })
  }
  return (
    <form className="dialog drawer-form" onSubmit={submit}>
      <TextInput
        label="Quota in GiB"
        description="For each copy. Empty for no limit. Backups fail once the quota is used up."
        inputMode="decimal"
        value={typed}
        onChange={(e) => form.set({ quota: e.currentTarget.value })}
        error={invalid ?? problem?.fields.quota}
        data-autofocus
      />
      <FormFoot
        submitLabel="Save"
        busy={busy}
        disabled={invalid !== undefined}
        problem={problem}
        fields={['quota']}
        draft={form}
        texts={fieldTexts}
        onCancel={onDone}
      />
    </form>
  )
}
