import { Checkbox } from '@mantine/core'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { useRight } from '../../api/session'
import type { Node, Schemas } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { ChangeForm } from '../../components/form/ChangeForm'
import { FormFoot } from '../../components/form/FormFoot'
import { capitalise } from '../../text/format'

type Feature = Schemas['CheckedFeature']

const titles = { fails: 'Fails', 'not-tried': 'Not tried', works: 'Works' }

/** Finds out which features work with a server. */
export function CheckServer({ node, onClose }: { node: Node; onClose: () => void }) {
  const mayWrite = useRight('users:write')
  const [write, setWrite] = useState(false)
  const [features, setFeatures] = useState<Feature[]>()
  const { busy, problem, send } = useSend()
  const withStatus = (status: string) => features?.filter((feature) => feature.status === status) ?? []
  const count = (status: string) => withStatus(status).length
  const submit = () => {
    setFeatures(undefined)
    void send(async () => {
      const params = { path: { node: node.id } }
      const report = await unwrap(api.POST('/v1/nodes/{node}/check', { params, body: { write } }))
      setFeatures(report.features)
    })
  }

  return (
    <ChangeForm name="check-server" className="dialog" onSubmit={submit}>
      <p>The check finds out which features work with this server. Reading takes up to a minute and changes nothing.</p>
      {mayWrite && (
        <Checkbox
          label="Also try writing"
          description="Creates and deletes a client, a task, a user and other objects named bcm-check-…"
          checked={write}
          onChange={(event) => setWrite(event.currentTarget.checked)}
        />
      )}
      {features && (
        <b role="status">
          {count('works')} working, {count('fails')} failing, {count('not-tried')} not tried
        </b>
      )}
      {features && (
        <section className="steps-box" tabIndex={0} aria-label="Results">
          {Object.entries(titles).map(([status, title]) => (
            <Features key={status} title={title} features={withStatus(status)} />
          ))}
        </section>
      )}
      <FormFoot submitLabel="Run check" busy={busy} problem={problem} onCancel={onClose} cancelLabel="Close" />
    </ChangeForm>
  )
}

function Features({ title, features }: { title: string; features: Feature[] }) {
  if (features.length === 0) return null

  return (
    <>
      <h3>
        {title} ({features.length})
      </h3>
      <ul className="lacks" aria-label={title}>
        {features.map(({ name, detail, error, consequence }) => (
          <li key={name}>
            <b>{name}</b>
            <span className="cell-muted">{capitalise(detail)}</span>
            {error && !detail.includes(error) && <span className="cell-muted">{capitalise(error)}</span>}
            {consequence && <span>Consequence: {consequence}</span>}
          </li>
        ))}
      </ul>
    </>
  )
}
