import { Select, Textarea, TextInput } from '@mantine/core'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import type { Client } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { ChangeForm } from '../../components/form/ChangeForm'
import { CheckedInput, CheckedLines } from '../../components/form/CheckedInput'
import type { FieldTexts } from '../../components/form/ConflictQuestion'
import { labelPairs, optional, wholeNumber } from '../../components/form/checks'
import type { Edit } from '../../components/form/edit'
import { Fold } from '../../components/form/Fold'
import { FormDrawer } from '../../components/form/FormDrawer'
import { FormFoot } from '../../components/form/FormFoot'
import { useRepositoryNames } from '../../components/form/names'
import { useDraft } from '../../components/form/useDraft'
import { notifySuccess } from '../../components/page/notify'
import { isRemote } from '../../components/sesam/origin'
import { limitProblem } from '../../text/format'
import { lines } from '../../text/lines'
import { changeOf, type Draft, draftOf, emptyDraft, inputOf, type PlacementDraft } from './draft'
import { useClient } from './hooks'
import { RemoteClientForm, ServerChoice } from './RemoteClientForm'

interface Props {
  /** Name or id of the client; newObject for a new one; "" when the drawer is closed. */
  client: string
  /** Called with the name or id of the client if it was saved. */
  onClose: (saved?: string) => void
}

/** Form to create or edit a client. */
export function ClientFormDrawer({ client, onClose }: Props) {
  return (
    <FormDrawer noun="client" name={client} query={useClient(client)} size={520} onClose={() => onClose()}>
      {(data) =>
        data && isRemote(data) ? (
          <RemoteClientForm server={data.origin} client={data} onClose={onClose} />
        ) : (
          <ServerChoice offered={!data} onClose={onClose}>
            <Form key={data?.id} client={data} onClose={onClose} />
          </ServerChoice>
        )
      }
    </FormDrawer>
  )
}

const fieldTexts: FieldTexts = {
  stripes: { label: 'Stripes' },
  parallel: { label: 'Parallel backups' },
  spread: { label: 'Spread copies by' },
  'managers.sites': { label: 'Sites of backup managers' },
  'managers.labels': { label: 'Labels of backup managers' },
  'storages.sites': { label: 'Sites of storages' },
  'storages.labels': { label: 'Labels of storages' },
}

function clientEdit(id: string, allowOverlap: boolean): Edit<Draft, Client, Client> {
  const params = { path: { client: id } }

  return {
    read: () => unwrap(api.GET('/v1/clients/{client}', { params })),
    draftOf,
    write: ({ before, after, headers }) => {
      const folders = before.folders !== after.folders && { folders: lines(after.folders), allow_overlap: allowOverlap }
      const body = { ...changeOf(before, after), ...folders }

      return unwrap(api.PATCH('/v1/clients/{client}', { params, body, headers }))
    },
  }
}

function Form({ client, onClose }: { client?: Client; onClose: Props['onClose'] }) {
  const form = useDraft(`clients/${client?.id ?? 'new'}`, () => (client ? draftOf(client) : emptyDraft))
  const { values: draft, set } = form
  const [submitted, setSubmitted] = useState(false)
  const { busy, problem, send } = useSend()
  const name = draft.name.trim()

  const submit = () => {
    setSubmitted(true)
    if (name === '') return
    void send(async () => {
      const saved = await (client
        ? form.save(clientEdit(client.id, form.isConfirmed('allow_overlap')))
        : unwrap(api.POST('/v1/clients', { body: inputOf(draft) })))
      notifySuccess(`Client ${saved.name} ${client ? 'updated' : 'created'}.`)
      form.forget()
      onClose(saved.name)
    })
  }

  const errors = problem?.fields ?? {}
  return (
    <ChangeForm name="client" onSubmit={submit} className="dialog form">
      <TextInput
        label="Name"
        value={draft.name}
        onChange={(e) => set({ name: e.currentTarget.value })}
        error={errors.name ?? (submitted && name === '' ? 'Enter a name' : undefined)}
        autoComplete="off"
        spellCheck={false}
        data-autofocus
      />
      <TextInput
        label="Address"
        description="Only a note: bcm doesn’t connect to it."
        placeholder="nas.example.org"
        value={draft.address}
        onChange={(e) => set({ address: e.currentTarget.value })}
        error={errors.address}
        spellCheck={false}
      />
      <div className="form-row">
        <CheckedInput
          label="Copies"
          description="1 to 8 storages"
          inputMode="numeric"
          value={draft.copies}
          check={wholeNumber(1, 8)}
          onChange={(text) => set({ copies: text })}
          error={errors.copies}
        />
        <CheckedInput
          label="Parallel backups"
          description="Empty for no limit"
          inputMode="numeric"
          value={draft.parallel}
          check={optional(wholeNumber(0))}
          onChange={(text) => set({ parallel: text })}
          error={errors.parallel}
        />
      </div>
      {!client && <Repository draft={draft} set={set} errors={errors} />}
      <CheckedLines
        label="Labels"
        description="key=value, one per line"
        rows={2}
        classNames={{ input: 'mono-input' }}
        value={draft.labels}
        check={labelPairs}
        onChange={(text) => set({ labels: text })}
        error={errors.labels}
      />
      {client?.node === '' && (
        <Textarea
          label="Further folders"
          description="One per line. Limited users get a backup only if its symlinks lead here, or to a task’s path."
          rows={2}
          classNames={{ input: 'mono-input' }}
          value={draft.folders}
          onChange={(e) => set({ folders: e.currentTarget.value })}
          error={errors.folders}
          spellCheck={false}
        />
      )}
      <Fold title="Placement" hasError={errors.stripes !== undefined}>
        <PlacementFields title="Backup managers" place={draft.managers} onChange={(managers) => set({ managers })} />
        <PlacementFields title="Storages" place={draft.storages} onChange={(storages) => set({ storages })} />
        <TextInput
          label="Spread copies by"
          error={errors.spread}
          placeholder="site, or label:rack"
          value={draft.spread}
          onChange={(e) => set({ spread: e.currentTarget.value })}
          spellCheck={false}
        />
        <CheckedInput
          label="Stripes"
          description="Storages to which a backup writes at once. With one copy, the loss of any of them damages it."
          inputMode="numeric"
          value={draft.stripes}
          check={wholeNumber(1)}
          onChange={(text) => set({ stripes: text })}
          error={errors.stripes}
        />
      </Fold>
      <FormFoot
        submitLabel={client ? 'Save' : 'Create client'}
        busy={busy}
        problem={problem}
        draft={form}
        texts={fieldTexts}
        onCancel={() => onClose()}
      />
    </ChangeForm>
  )
}

function Repository({
  draft,
  set,
  errors,
}: {
  draft: Draft
  set: (change: Partial<Draft>) => void
  errors: Record<string, string>
}) {
  const repositories = useRepositoryNames()
  return (
    <>
      <Select
        label="Repository"
        description={
          draft.repository
            ? 'Shared: access to the data of one client means access to all.'
            : 'A separate repository with its own password.'
        }
        inputWrapperOrder={['label', 'input', 'description', 'error']}
        placeholder="New repository"
        data={repositories.map((r) => r.value)}
        value={draft.repository || null}
        onChange={(value) => set({ repository: value ?? '' })}
        error={errors.repository}
        clearable
        clearButtonProps={{ 'aria-label': 'New repository' }}
        searchable
      />
      {draft.repository === '' && (
        <CheckedInput
          label="Quota in GiB"
          description="For each copy. Empty for no limit."
          inputMode="decimal"
          value={draft.quota}
          check={limitProblem}
          onChange={(text) => set({ quota: text })}
          error={errors.quota}
        />
      )}
    </>
  )
}

function PlacementFields({
  title,
  place,
  onChange,
}: {
  title: string
  place: PlacementDraft
  onChange: (place: PlacementDraft) => void
}) {
  return (
    <fieldset className="form-section">
      <legend>{title}</legend>
      <div className="form-row">
        <Textarea
          label="Sites"
          description="One per line. Empty for any."
          rows={2}
          value={place.sites}
          onChange={(e) => onChange({ ...place, sites: e.currentTarget.value })}
          spellCheck={false}
        />
        <CheckedLines
          label="Required labels"
          description="key=value, one per line"
          rows={2}
          classNames={{ input: 'mono-input' }}
          value={place.labels}
          check={labelPairs}
          onChange={(text) => onChange({ ...place, labels: text })}
        />
      </div>
    </fieldset>
  )
}
