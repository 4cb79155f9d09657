import { api, unwrap } from '../../api/client'
import { type User } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { ChangeForm } from '../../components/form/ChangeForm'
import { CheckedInput } from '../../components/form/CheckedInput'
import { mailAddress, optional } from '../../components/form/checks'
import { FormFoot } from '../../components/form/FormFoot'
import { useDraft } from '../../components/form/useDraft'
import { changedFields } from '../../text/lines'
import { reportUserChange } from './change'

const labels = { name: 'Name', full_name: 'Full name', email: 'E-mail' }
const texts = { email: { label: labels.email } }

const draftOf = ({ name, full_name, email }: User) => ({ name, full_name, email })

type Profile = ReturnType<typeof draftOf>

const trimmed = ({ name, full_name, email }: Profile) => ({
  name: name.trim(),
  full_name: full_name.trim(),
  email: email.trim(),
})

/** Edits the name, the full name and the e-mail address of a user. */
export function ProfileForm({ user, onDone }: { user: User; onDone: () => void }) {
  const form = useDraft(`users/${user.id}/profile`, draftOf(user))
  const { busy, problem, send } = useSend()

  const submit = () =>
    send(async () => {
      const params = { path: { user: user.id } }
      const saved = await form.save({
        read: () => unwrap(api.GET('/v1/users/{user}', { params })),
        draftOf,
        write: ({ before, after, headers }) =>
          unwrap(api.PATCH('/v1/users/{user}', { params, body: changedFields(before, trimmed(after)), headers })),
      })

      reportUserChange(`User ${saved.name} updated.`, saved)
      form.forget()
      onDone()
    })

  return (
    <ChangeForm name="profile" className="dialog drawer-form" onSubmit={submit}>
      {(Object.keys(labels) as (keyof Profile)[]).map((field) => (
        <CheckedInput
          key={field}
          label={labels[field]}
          value={form.values[field]}
          check={field === 'email' && form.values.email !== form.before.email ? optional(mailAddress) : undefined}
          onChange={(text) => form.set({ [field]: text })}
          error={problem?.fields[field]}
          autoComplete="off"
          autoFocus={field === 'name'}
        />
      ))}
      <FormFoot submitLabel="Save" busy={busy} problem={problem} draft={form} texts={texts} onCancel={onDone} />
    </ChangeForm>
  )
}
