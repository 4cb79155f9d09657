import { Checkbox } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { useDisabledReason } from '../../api/session'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { Action } from '../../components/page/Action'
import { Details } from '../../components/page/Details'
import { dateTime } from '../../text/format'

const stages: Record<string, string> = {
  none: 'No rotation is under way',
  trusting: 'Nodes learn the new CA',
  switched: 'The new CA signs, and the old one is still trusted',
}

const steps: Record<string, { label: string; effect: string }> = {
  rotate: { label: 'Begin rotation', effect: 'All nodes learn a new CA. Unused join tokens are revoked.' },
  switch: {
    label: 'Switch to the new CA',
    effect:
      'Browsers, proxies and scripts with only the old CA can’t connect afterwards. Give them both certificates ' +
      'first, and save a new recovery kit.',
  },
  finish: {
    label: 'Finish rotation',
    effect: 'The old CA is refused for good, and unused join tokens are revoked. Save a new recovery kit afterwards.',
  },
  abort: { label: 'Go back', effect: 'The last step of the rotation is taken back.' },
}

/** The cluster's CA, and the steps of its rotation. */
export function Authority() {
  const { data, refetch } = useQuery({
    queryKey: ['ca-rotation'],
    queryFn: () => unwrap(api.GET('/v1/ca/rotation')),
    refetchInterval: 5000,
  })
  const cannotWrite = useDisabledReason('cluster:write')
  const [step, setStep] = useState('')
  const [force, setForce] = useState(false)
  if (!data) return null

  const holdups = data.holdups.map(({ node, reason }) => `${node || 'A node'} ${reason}`)
  const more = holdups.length > 3 ? `; and ${holdups.length - 3} more` : ''
  const open = (name: string) => {
    setForce(false)
    setStep(name)
  }

  return (
    <section className="card card-pad dialog" aria-label="Certificate authority">
      <h2>Certificate authority</h2>
      <Details
        rows={[
          ['Stage', stages[data.stage]],
          ['Valid until', dateTime(data.roots.find((root) => root.signs)?.not_after)],
          ['Next step waits for', holdups.slice(0, 3).join('; ') + more || 'No node'],
        ]}
      />
      <div className="drawer-actions">
        {[data.next_step, ...(data.stage === 'none' ? [] : ['abort'])].map((name) => (
          <Action key={name} onClick={() => open(name)} disabledReason={cannotWrite}>
            {steps[name]?.label}…
          </Action>
        ))}
      </div>
      <ConfirmTyped
        opened={step !== ''}
        onClose={() => setStep('')}
        title={`${steps[step]?.label}?`}
        confirmLabel={steps[step]?.label ?? ''}
        onConfirm={async () => {
          await unwrap(api.POST('/v1/ca/rotation', { body: { step, force } }))
          await refetch()
        }}
      >
        <p>{steps[step]?.effect}</p>
        <Checkbox
          label="Also if nodes are not ready, and may have to join again"
          checked={force}
          onChange={(event) => setForce(event.currentTarget.checked)}
        />
      </ConfirmTyped>
    </section>
  )
}
