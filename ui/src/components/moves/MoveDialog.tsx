import { type ButtonProps, Checkbox, Select } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { useDisabledReason } from '../../api/session'
import type { MoveChoice, MovePlan } from '../../api/types'
import { capitalise, plural } from '../../text/format'
import { useSend } from '../change/useSend'
import { Modal } from '../dialog/Dialog'
import { ChangeForm } from '../form/ChangeForm'
import { Fold } from '../form/Fold'
import { FormFoot } from '../form/FormFoot'
import { Action } from '../page/Action'
import { ErrorPanel } from '../page/ErrorPanel'
import { notifySuccess } from '../page/notify'
import { serverOption, useManagedServers, useObjectNames } from '../sesam/servers'
import { MovePreview, movable } from './MovePreview'

/** Selects the clients to move, by names. */
interface Selection {
  from: string
  /** Without it, all clients of the server move. */
  client?: string
  /** The target that is chosen at first. */
  to?: string
}

/** Returns why the user can't move clients, or undefined. */
export function useCannotMove(): string | undefined {
  return [useDisabledReason('data:write'), useDisabledReason('backups:run'), useDisabledReason('groups:write')].find(
    Boolean,
  )
}

/** Opens the dialog that moves clients. */
export function MoveButton({ from, client, to, children, ...look }: Selection & ButtonProps) {
  const [opened, setOpened] = useState(false)
  return (
    <>
      <Action {...look} onClick={() => setOpened(true)} disabledReason={useCannotMove()}>
        {children}
      </Action>
      <MoveDialog opened={opened} from={from} client={client} to={to} onClose={() => setOpened(false)} />
    </>
  )
}

type Props = Selection & { onClose: () => void }

/** Moves clients to another SEP sesam server, after a preview. */
export function MoveDialog({ opened, ...props }: Props & { opened: boolean }) {
  const title = `Move ${props.client ?? `the clients of ${props.from}`}`
  return (
    <Modal opened={opened} onClose={props.onClose} title={title} size={640}>
      {opened && <Form {...props} />}
    </Modal>
  )
}

function Form({ from, client, to: suggested = '', onClose }: Props) {
  const [target, setTarget] = useState({ to: suggested, pools: {} })
  const { to } = target
  const [chosen, setChosen] = useState<MoveChoice[]>([])
  const { busy, problem, send } = useSend()
  const choices = chosen.length > 0 ? chosen.map(({ name }) => name) : undefined
  const body = { ...(client ? { client: `${from}/${client}` } : { from }), ...target, choices }
  // unwrap throws if the move needs an approval, so the result is always a plan.
  const post = (dry_run: boolean) => unwrap(api.POST('/v1/moves', { body: { ...body, dry_run } })) as Promise<MovePlan>
  const preview = useQuery({
    queryKey: ['move-plan', body],
    queryFn: () => post(true),
    enabled: to !== '',
    staleTime: 'static',
    gcTime: 0,
  })
  const moving = preview.isSuccess ? movable(preview.data).length : 0

  const submit = () =>
    send(async () => {
      const plan = await post(false)
      notifySuccess(`Moving ${plural(movable(plan).length, 'client')} to ${to}.`)
      onClose()
    })

  return (
    <ChangeForm name="move" className="dialog form" onSubmit={submit}>
      <p>
        {to === from
          ? `${from} gets back the clients and tasks that it has lost.`
          : 'Each old task stops only after a full backup of a plausible size on the new server.'}
        {to === from && client && ' An unfinished move to another server is given up.'}
        {to !== from && !client && ` This drains ${from}.`}
      </p>
      <Select
        label="To server"
        description="The managed servers, with their scheduled tasks and the size of their full backups."
        placeholder="Choose a server"
        nothingFoundMessage="The cluster manages no server."
        data={useManagedServers().map(serverOption)}
        value={to || null}
        onChange={(name) => {
          if (name) setTarget({ to: name, pools: {} })
          setChosen([])
        }}
      />
      {to !== '' && <Pools from={from} {...target} onChange={(pools) => setTarget({ to, pools })} />}
      {preview.isLoading && <p className="cell-muted">Checking…</p>}
      {preview.error && <ErrorPanel problem={asProblem(preview.error)} onRetry={() => void preview.refetch()} />}
      {preview.isSuccess && <MovePreview plan={preview.data} />}
      <Choices plan={preview.data} chosen={chosen} onChange={setChosen} />
      <FormFoot
        submitLabel={moving > 0 ? `Move ${plural(moving, 'client')}` : 'Move'}
        busy={busy}
        disabled={moving === 0 || problem?.awaitsApproval}
        problem={problem}
        onCancel={onClose}
      />
    </ChangeForm>
  )
}

interface ChoicesProps {
  plan?: MovePlan
  chosen: MoveChoice[]
  onChange: (chosen: MoveChoice[]) => void
}

/** Offers the answers to the obstacles of a plan. A plan no longer lists those that are chosen. */
function Choices({ plan, chosen, onChange }: ChoicesProps) {
  const offered = plan?.clients.flatMap((one) => one.choices ?? []) ?? []
  const byName = new Map([...chosen, ...offered].map((choice) => [choice.name, choice]))
  const all = [...byName.values()].sort((a, b) => a.name.localeCompare(b.name))
  if (all.length === 0) return null

  return (
    <Checkbox.Group
      label="To move anyway"
      value={chosen.map(({ name }) => name)}
      onChange={(names) => onChange(all.filter(({ name }) => names.includes(name)))}
    >
      {all.map(({ name, effect }) => (
        <Checkbox key={name} value={name} label={name} description={`${capitalise(effect)}.`} mt="xs" />
      ))}
    </Checkbox.Group>
  )
}

interface PoolsProps {
  from: string
  to: string
  pools: Record<string, string>
  onChange: (pools: Record<string, string>) => void
}

function Pools({ from, to, pools, onChange }: PoolsProps) {
  const oldPools = useObjectNames(from, 'media-pool')
  const newPools = useObjectNames(to, 'media-pool')
  const field = (old: string, label: string) => {
    const { [old]: chosen = null, ...others } = pools
    return (
      <Select
        key={old}
        label={label}
        placeholder={newPools.includes(old) ? old : (pools['*'] ?? 'None')}
        data={newPools}
        value={chosen}
        onChange={(pool) => onChange(pool ? { ...others, [old]: pool } : others)}
        clearable
        clearButtonProps={{ 'aria-label': 'Clear' }}
      />
    )
  }

  return (
    <>
      {field('*', `Media pool in place of those that ${to} lacks`)}
      <Fold title="Choose each media pool">{oldPools.map((old) => field(old, `In place of ${old}`))}</Fold>
    </>
  )
}
