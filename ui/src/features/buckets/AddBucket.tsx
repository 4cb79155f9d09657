import { TextInput } from '@mantine/core'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { FormFoot } from '../../components/form/FormFoot'
import { useSend } from '../../components/form/useSend'
import { Secret, SecretOnce } from '../../components/page/Secret'

const fields = [
  ['endpoint', 'Endpoint', 'https://s3.eu-central-1.amazonaws.com'],
  ['name', 'Bucket', 'backups'],
  ['access_key', 'Access key', ''],
] as const

/** Writes the configuration of a storage in a bucket. The secret key stays on that machine, so it isn't asked for. */
export function AddBucket({ onClose }: { onClose: () => void }) {
  const [values, setValues] = useState({ endpoint: '', name: '', access_key: '' })
  const [command, setCommand] = useState('')
  const { busy, problem, send } = useSend()
  const settings = fields.map(([field]) => `    ${field}: ${JSON.stringify(values[field].trim())}`)
  const configuration = ['storage:', '  bucket:', ...settings, '    secret_key_file: /etc/bcm/bucket.secret'].join('\n')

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
    <form
      className="dialog"
      onSubmit={(event) => {
        event.preventDefault()
        void send(async (requestKey) => {
          const body = { name: `bucket ${values.name.trim()}`, roles: ['backup-storage'] }
          const token = await unwrap(api.POST('/v1/join-tokens', { body, headers: { 'Bcm-Request-Id': requestKey } }))
          setCommand(token.service_command)
        })
      }}
    >
      <p className="cell-muted">A bucket needs a storage node, which may be a small machine with bcm installed.</p>
      {fields.map(([field, label, example]) => (
        <TextInput
          key={field}
          data-autofocus={field === 'endpoint' || undefined}
          label={label}
          description={example && `For example ${example}`}
          value={values[field]}
          onChange={(event) => setValues({ ...values, [field]: event.currentTarget.value })}
        />
      ))}
      <FormFoot
        submitLabel="Show the steps"
        busy={busy}
        disabled={Object.values(values).some((value) => value.trim() === '')}
        problem={problem}
        onCancel={onClose}
      />
    </form>
  )
}
