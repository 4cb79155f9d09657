import { Autocomplete, Select, TextInput } from '@mantine/core'
import { type ReactNode, useState } from 'react'
import { api, unwrap } from '../../api/client'
import type { Client } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { ChangeForm } from '../../components/form/ChangeForm'
import { FormFoot } from '../../components/form/FormFoot'
import { notifySuccess } from '../../components/page/notify'
import { serverOption, useManagedServers, useObjectNames } from '../../components/sesam/servers'

interface Props {
  /** Called with the id of the client if it was saved. */
  onClose: (saved?: string) => void
}

/** Puts the field "Server" above the form for a new client. Choosing a server replaces that form. */
export function ServerChoice({ offered, children, onClose }: Props & { offered: boolean; children: ReactNode }) {
  const servers = useManagedServers()
  const [server, setServer] = useState<string | null>(null)

  return (
    <>
      {offered && servers.length > 0 && (
        <Select
          label="Server"
          description="A managed SEP sesam server can back up the client in place of the grid."
          placeholder="None: the grid backs it up"
          data={servers.map(serverOption)}
          value={server}
          onChange={setServer}
          clearable
          clearButtonProps={{ 'aria-label': 'No server' }}
          mb={14}
        />
      )}
      {server ? <RemoteClientForm server={server} onClose={onClose} /> : children}
    </>
  )
}

/** Form to create a client on a SEP sesam server, or to change its location. */
export function RemoteClientForm({ server, client, onClose }: Props & { server: string; client?: Client }) {
  const [name, setName] = useState(client?.name ?? '')
  const [location, setLocation] = useState(client?.location ?? '')
  const { busy, problem, send } = useSend()

  const submit = () =>
    send(async () => {
      const body = { location: location.trim() }
      const saved = await (client
        ? unwrap(api.PATCH('/v1/clients/{client}', { params: { path: { client: client.id } }, body }))
        : unwrap(api.POST('/v1/clients', { body: { ...body, name: name.trim(), server } })))
      notifySuccess(`Client ${saved.name} ${client ? 'updated' : 'created'} on ${server}.`)
      onClose(saved.id)
    })

  return (
    <ChangeForm name="remote-client" onSubmit={submit} className="dialog form">
      <TextInput
        label="Name"
        description="The host name by which the server reaches the client."
        value={name}
        onChange={(e) => setName(e.currentTarget.value)}
        error={problem?.fields.name}
        disabled={client !== undefined}
        autoComplete="off"
        spellCheck={false}
      />
      <Autocomplete
        label="Location"
        description="A path such as GERMANY/MUC, which is created if it is new. Its access lists apply to the client."
        placeholder="LOCAL"
        data={useObjectNames(server, 'location')}
        value={location}
        onChange={setLocation}
        error={problem?.fields.location}
      />
      <FormFoot
        submitLabel={client ? 'Save' : 'Create client'}
        busy={busy}
        disabled={client ? location === (client.location ?? '') : name.trim() === ''}
        problem={problem}
        onCancel={() => onClose()}
      />
    </ChangeForm>
  )
}
