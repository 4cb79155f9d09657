import { api, unwrap } from '../../api/client'
import type { Repository } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { useEscape } from '../../components/dialog/useEscape'
import { ChangeForm } from '../../components/form/ChangeForm'
import { CheckedInput } from '../../components/form/CheckedInput'
import { FormFoot } from '../../components/form/FormFoot'
import { useDraft } from '../../components/form/useDraft'
import { notifySuccess } from '../../components/page/notify'
import { gibibyte, limitOf, limitProblem, limitText } from '../../text/format'

function draftOf({ quota }: Repository) {
  return { quota: limitText(quota, gibibyte) }
}

const fieldTexts = { quota: { label: 'Quota in GiB' } }

/** Form for the storage quota of a repository. */
export function QuotaForm({ repository, onDone }: { repository: Repository; onDone: () => void }) {
  const form = useDraft(`repositories/${repository.id}/quota`, draftOf(repository))
  const { quota: typed } = form.values
  useEscape(true, onDone)
  const { busy, problem, send } = useSend()
  const submit = () =>
    send(async () => {
      const params = { path: { repository: repository.id } }
      await form.save({
        read: () => unwrap(api.GET('/v1/repositories/{repository}', { params })),
        draftOf,
        write: ({ current, before, after, headers }) => {
          // The field shows a rounded quota, so keep the exact one unless the user has edited it.
          const quota = after.quota === before.quota ? current.quota : limitOf(after.quota, gibibyte)
          return unwrap(api.PATCH('/v1/repositories/{repository}', { params, body: { quota }, headers }))
        },
      })

      notifySuccess(`Quota of ${repository.name} updated.`)
      form.forget()
      onDone()
    })
  return (
    <ChangeForm name="quota" className="dialog drawer-form" onSubmit={submit}>
      <CheckedInput
        label="Quota in GiB"
        description="For each copy. Empty for no limit. Backups fail once the quota is used up."
        inputMode="decimal"
        value={typed}
        check={limitProblem}
        onChange={(text) => form.set({ quota: text })}
        error={problem?.fields.quota}
        data-autofocus
      />
      <FormFoot submitLabel="Save" busy={busy} problem={problem} draft={form} texts={fieldTexts} onCancel={onDone} />
    </ChangeForm>
  )
}
