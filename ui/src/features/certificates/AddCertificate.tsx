import { MultiSelect, SegmentedControl, Textarea, TextInput } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useSend } from '../../components/change/useSend'
import { Modal } from '../../components/dialog/Dialog'
import { ChangeForm } from '../../components/form/ChangeForm'
import { FormFoot } from '../../components/form/FormFoot'
import { useDraft } from '../../components/form/useDraft'
import { notifySuccess } from '../../components/page/notify'
import { allServers, type CertificateDraft, certificateBody } from './draft'

interface Props {
  /** The nodes that are chosen at first. */
  nodes: string[]
  opened: boolean
  onClose: () => void
  /** Called instead of onClose, with the id of the certificate that is being installed. */
  onAdded: (certificate: string) => void
}

/** Issues or imports a certificate for the HTTPS port of a manager or a SEP sesam server. */
export function AddCertificate({ nodes, opened, onClose, onAdded }: Props) {
  return (
    <Modal opened={opened} onClose={onClose} title="Add HTTPS certificate" size={560}>
      {opened && <Body nodes={nodes} onClose={onClose} onAdded={onAdded} />}
    </Modal>
  )
}

const targetNodesQuery = { role: ['cluster-manager', 'sesam-server'], sort: 'name', limit: 1000 }
const empty: CertificateDraft = { nodes: [], port: 'rest', ca: '', from: 'issue', hosts: '', certificate: '', key: '' }

/** Returns the managers and SEP sesam servers. Other nodes create their own keys. */
function useTargetNodes(): string[] {
  const nodes = useQuery({
    queryKey: keys.top('nodes', targetNodesQuery),
    queryFn: () => unwrap(api.GET('/v1/nodes', { params: { query: targetNodesQuery } })),
    staleTime: 30_000,
  })
  return nodes.data?.items.filter((n) => n.server || n.roles.includes('cluster-manager')).map((n) => n.name) ?? []
}

function Body({ nodes, onClose, onAdded }: Omit<Props, 'opened'>) {
  const targets = useTargetNodes()
  const form = useDraft('certificates/new', { ...empty, nodes }, ['key'])
  const { values: draft, set } = form
  const { busy, problem, send } = useSend()
  const isImport = draft.from === 'import'
  const complete = draft.nodes.length > 0 && (!isImport || (draft.certificate.trim() !== '' && draft.key.trim() !== ''))
  const choose = (chosen: string[]) => {
    const isShared = chosen.length > 1 || chosen.includes(allServers)
    set({ nodes: chosen.includes(allServers) ? [allServers] : chosen, ...(isShared && { from: 'import' }) })
  }
  const submit = () =>
    send(async () => {
      const created = await unwrap(api.POST('/v1/certificates', { body: certificateBody(draft) }))
      notifySuccess('Installing the certificate. If this fails, the old certificate stays in use.')
      form.forget()
      onAdded(created.id)
    })
  const textFieldProps = (field: 'hosts' | 'certificate' | 'key' | 'ca') => ({
    value: draft[field],
    onChange: (event: { currentTarget: { value: string } }) => set({ [field]: event.currentTarget.value }),
    error: problem?.fields[field],
    autoComplete: 'off',
    spellCheck: false,
  })
  return (
    <ChangeForm name="add-certificate" className="dialog" onSubmit={submit}>
      <MultiSelect
        label="Manager or SEP sesam servers"
        description="Several servers can share an imported certificate."
        data={[...targets, { value: allServers, label: 'All servers, also later ones' }]}
        value={draft.nodes}
        onChange={choose}
        error={problem?.fields.node}
        searchable
        openOnFocus={false} // the open list would cover the next field
        data-autofocus
      />
      <SegmentedControl
        aria-label="Port"
        data={[
          { value: 'rest', label: 'HTTPS and REST port' },
          { value: 'data', label: 'Data port of a server' },
        ]}
        value={draft.port}
        onChange={(port) => set({ port })}
      />
      <SegmentedControl
        aria-label="Source"
        data={[
          { value: 'issue', label: 'Issue new certificate' },
          { value: 'import', label: 'Import certificate' },
        ]}
        value={draft.from}
        onChange={(from) => set({ from })}
      />
      {isImport ? (
        <>
          <Textarea
            label="Certificate"
            description="In PEM format, followed by its intermediate certificates."
            classNames={{ input: 'cell-mono' }}
            rows={6}
            {...textFieldProps('certificate')}
          />
          <Textarea
            label="Private key"
            description="In PEM format, without a passphrase. It is stored encrypted."
            classNames={{ input: 'cell-mono' }}
            rows={4}
            {...textFieldProps('key')}
          />
          {draft.port === 'data' && (
            <Textarea
              label="CA"
              description="Optional. It replaces the file of the CA that the agent’s configuration names."
              classNames={{ input: 'cell-mono' }}
              rows={4}
              {...textFieldProps('ca')}
            />
          )}
        </>
      ) : (
        <TextInput
          label="Host names and addresses"
          description="In addition to the known address of the node."
          placeholder="backup.example.org"
          {...textFieldProps('hosts')}
        />
      )}
      <p className="drawer-note">
        {draft.port === 'data'
          ? 'The server’s clients must trust the CA of this certificate, or their backups may fail.'
          : 'A manager uses this certificate for the host names that it contains, and its own for all others.'}{' '}
        {isImport
          ? 'Imported certificates are not renewed. An alert reminds you before they expire.'
          : 'It is renewed automatically.'}
      </p>
      <FormFoot
        submitLabel={isImport ? 'Import' : 'Issue'}
        busy={busy}
        disabled={!complete}
        problem={problem}
        draft={form}
        onCancel={onClose}
      />
    </ChangeForm>
  )
}
