import { Button, SegmentedControl } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useMemo, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { hasText, type Listing, matchesFilter, useList } from '../../api/list'
import { useLiveText } from '../../api/live'
import { asProblem } from '../../api/problem'
import { useDisabledReason } from '../../api/session'
import type { Certificate } from '../../api/types'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { Modal } from '../../components/dialog/Dialog'
import type { Column } from '../../components/list/column'
import { DataGrid } from '../../components/list/DataGrid'
import { FilterBar } from '../../components/list/FilterBar'
import { Action } from '../../components/page/Action'
import { Ago } from '../../components/page/Ago'
import { Code, Details } from '../../components/page/Details'
import { Empty } from '../../components/page/Empty'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { notifySuccess } from '../../components/page/notify'
import { Page } from '../../components/page/Page'
import { newObject } from '../../components/page/search'
import { useSearchState } from '../../components/page/useSearchState'
import { AddCertificate } from './AddCertificate'
import { CertificateDrawer } from './CertificateDrawer'
import { holderOf, Pem, purposeOf, State } from './parts'
import { certificateSearch } from './search'
import './certificates.css'

interface Params {
  q?: string
  node?: string[]
  kind?: string[]
  revoked?: string[]
  sort: string
}

const listing: Listing<Certificate, Params> = {
  noun: 'certificates',
  fetch: (query) => unwrap(api.GET('/v1/certificates', { params: { query } })),
  matches: (c, p) =>
    matchesFilter(p.node, c.node) &&
    matchesFilter(p.kind, c.kind) &&
    matchesFilter(p.revoked, String(c.revoked_at !== null)) &&
    hasText(p.q, c.node, c.id),
  mayMoveRow: (a, b) => a.revoked_at !== b.revoked_at || a.current !== b.current || a.status !== b.status,
}

const columns: Column<Certificate>[] = [
  { id: 'node', title: 'Node', width: 'minmax(150px, 1.2fr)', sort: 'node', cell: (c) => <b>{holderOf(c)}</b> },
  { id: 'state', title: 'State', width: '112px', cell: (c) => <State certificate={c} /> },
  { id: 'use', title: 'Purpose', width: 'minmax(150px, 1.3fr)', cell: purposeOf },
  {
    id: 'not_after',
    title: 'Expires',
    width: '92px',
    sort: 'not_after',
    cell: (c) => (
      <span className="cell-number">
        <Ago at={c.not_after} />
      </span>
    ),
  },
  {
    id: 'created',
    title: 'Issued',
    width: '92px',
    sort: 'created_at',
    cell: (c) => (
      <span className="cell-muted cell-number">
        <Ago at={c.created_at} />
      </span>
    ),
  },
  { id: 'id', title: 'Serial', width: 'minmax(200px, 1.5fr)', cell: (c) => <span className="cell-mono">{c.id}</span> },
]

function Card({ certificate }: { certificate: Certificate }) {
  return (
    <>
      <span className="card-name">{holderOf(certificate)}</span>
      <span>
        <State certificate={certificate} />
      </span>
      <span className="card-note">{purposeOf(certificate)}</span>
      <span className="card-side">
        <Ago at={certificate.not_after} />
      </span>
    </>
  )
}

/** Lists node certificates and HTTPS certificates. */
export function CertificatesPage() {
  const [search, setSearch] = useSearchState(certificateSearch)
  const { q, node, kind, show, sort } = search
  const params = useMemo(
    () => ({
      q: q || undefined,
      node,
      ...(kind !== 'any' && { kind: [kind] }),
      ...(show !== 'all' && { revoked: [String(show === 'revoked')] }),
      sort,
    }),
    [q, node, kind, show, sort],
  )
  const list = useList(listing, params)
  const [ca, setCA] = useState(false)
  const [revoking, setRevoking] = useState<Certificate>()
  const liveText = useLiveText()
  const cannotWrite = useDisabledReason('certificates:write')
  const filtered = q !== '' || node.length > 0 || kind !== 'any' || show !== 'valid'
  const clear = () => setSearch({ q: '', node: [], kind: 'any', show: 'valid' })
  const open = (certificate: string) => setSearch({ certificate, edit: '' }, { push: true })
  return (
    <Page
      title="Certificates"
      note={`Node certificates and HTTPS certificates · ${liveText}`}
      actions={
        <>
          <Button variant="default" onClick={() => setCA(true)}>
            Certificate authority
          </Button>
          <Action
            variant="filled"
            onClick={() => setSearch({ edit: newObject, certificate: '' }, { push: true })}
            disabledReason={cannotWrite}
          >
            Add HTTPS certificate
          </Action>
        </>
      }
      fullHeight
    >
      <div className="card card-fills">
        <FilterBar
          hint="Node or serial"
          text={q}
          onText={(text) => setSearch({ q: text })}
          filtered={filtered}
          onClear={clear}
        >
          <SegmentedControl
            size="xs"
            aria-label="Purpose"
            data={[
              { value: 'any', label: 'All types' },
              { value: 'member', label: 'Nodes' },
              { value: 'https', label: 'HTTPS' },
            ]}
            value={kind}
            onChange={(value) => setSearch({ kind: value })}
          />
          <SegmentedControl
            size="xs"
            aria-label="Revocation"
            data={[
              { value: 'valid', label: 'Not revoked' },
              { value: 'revoked', label: 'Revoked' },
              { value: 'all', label: 'All' },
            ]}
            value={show}
            onChange={(value) => setSearch({ show: value })}
          />
        </FilterBar>
        <DataGrid
          noun="certificate"
          list={list}
          columns={columns}
          card={(certificate) => <Card certificate={certificate} />}
          nameOf={(certificate) => `certificate of ${holderOf(certificate)}`}
          sort={sort}
          onSort={(field) => setSearch({ sort: field })}
          onOpen={(certificate) => open(certificate.id)}
          openedId={search.certificate || undefined}
          filtered={filtered}
          onClear={clear}
          empty={<Empty title="No certificates yet" />}
        />
      </div>
      <CertificateDrawer
        certificate={search.certificate}
        onClose={() => open('')}
        onRevoke={setRevoking}
        onRotated={open}
      />
      <AddCertificate
        nodes={node}
        opened={search.edit === newObject}
        onClose={() => setSearch({ edit: '' }, { push: true })}
        onAdded={open}
      />
      <RevokeDialog certificate={revoking} onClose={() => setRevoking(undefined)} />
      <Modal opened={ca} onClose={() => setCA(false)} title="Certificate authority" size={620}>
        {ca && <Authority />}
      </Modal>
    </Page>
  )
}

function RevokeDialog({ certificate, onClose }: { certificate: Certificate | undefined; onClose: () => void }) {
  const confirm = async () => {
    await unwrap(
      api.POST('/v1/certificates/{certificate}/revoke', { params: { path: { certificate: certificate!.id } } }),
    )
    notifySuccess(`Certificate of ${certificate!.node} revoked.`)
  }
  return (
    <ConfirmTyped
      opened={certificate !== undefined}
      onClose={onClose}
      title={`Revoke the certificate of ${certificate?.node ?? ''}?`}
      phrase={certificate?.node}
      confirmLabel="Revoke"
      onConfirm={confirm}
    >
      <p>
        {certificate?.current
          ? 'All other nodes reject this node immediately. To return, it must join again with a join token.'
          : 'The node keeps working with its newer certificate.'}
      </p>
    </ConfirmTyped>
  )
}

function Authority() {
  const ca = useQuery({ queryKey: ['ca'], queryFn: () => unwrap(api.GET('/v1/ca')) })
  if (ca.error) return <ErrorPanel problem={asProblem(ca.error)} onRetry={() => void ca.refetch()} />
  if (!ca.data) return <p className="cell-muted">Loading…</p>
  return (
    <div className="dialog">
      <p>
        This authority signs the certificates of all nodes. Import it into your browser to avoid warnings, and set{' '}
        <code>BCM_CACERT</code> to its file for the <code>bcm</code> command.
      </p>
      <Details
        rows={[
          ['Cluster', <Code key="id">{ca.data.cluster}</Code>],
          ['Pin', <Code key="pin">{ca.data.pin}</Code>],
        ]}
      />
      <Pem name="bcm-ca.pem" text={ca.data.pem} />
    </div>
  )
}
