import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { useSend } from '../../components/change/useSend'
import { ChangeForm } from '../../components/form/ChangeForm'
import { CheckedInput } from '../../components/form/CheckedInput'
import { type Check, webAddress } from '../../components/form/checks'
import { FormFoot } from '../../components/form/FormFoot'
import { Secret, SecretOnce } from '../../components/page/Secret'

const oneWord: Check = (text) => (/^\S+$/.test(text.trim()) ? undefined : 'Enter it without spaces')

const fields = [
  ['endpoint', 'Endpoint', 'https://s3.eu-central-1.amazonaws.com', webAddress],
  ['name', 'Bucket', 'backups', oneWord],
  ['access_key', 'Access key', '', oneWord],
] as const

/** Writes the configuration of a storage in a bucket. The secret key stays on that machine, so it isn't asked for. */
export function AddBucket({ onClose }: { onClose: () => void }) {
  const [values, setValues] = useState({ endpoint: '', name: '', access_key: '' })
  const [command, setCommand] = useState('')
  const { busy, problem, send } = useSend()
  const settings = fields.map(([field]) => `    ${field}: ${JSON.stringify(values[field].trim())}`)
  const configuration = ['storage:', '  bucket:', ...settings, '    secret_key_file: /etc/bcm/bucket.secret'].join('\n')

  const submit = () =>
    send(async () => {
      const body = { name: `bucket ${values.name.trim()}`, roles: ['backup-storage'] }
      setCommand((await unwrap(api.POST('/v1/join-tokens', { body }))).service_command)
    })

  if (command)
    return (
      <div className="bucket-steps">
        <Secret label="1. Add this to /etc/bcm/agent.yaml, and put the secret key into its file" text={configuration} />
        <SecretOnce
          label="2. Run this on that machine"
          text={command}
          note="It works for one hour. The storage checks the bucket, and then appears here."
          onClose={onClose}
        />
      </div>
    )

  return (
    <ChangeForm name="add-bucket" className="dialog" onSubmit={submit}>
      <p className="cell-muted">A bucket needs a storage node, which may be a small machine with bcm installed.</p>
      {fields.map(([field, label, example, check]) => (
        <CheckedInput
          key={field}
          data-autofocus={field === 'endpoint' || undefined}
          label={label}
          description={example && `For example ${example}`}
          value={values[field]}
          check={check}
          onChange={(text) => setValues({ ...values, [field]: text })}
        />
      ))}
      <FormFoot
        submitLabel="Show the steps"
        busy={busy}
        disabled={Object.values(values).some((value) => value.trim() === '')}
        problem={problem}
        onCancel={onClose}
      />
    </ChangeForm>
  )
}
