import { Button, SegmentedControl } from '@mantine/core'
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { type ReactNode, useMemo, useState } from 'react'
import { api, must } from '../../api/client'
import { anyOf, hasText, type Listing, useList } from '../../api/list'
import { useLiveText } from '../../api/live'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import type { Certificate } from '../../api/types'
import { ConfirmTyped } from '../../components/dialog/ConfirmTyped'
import { DetailsDrawer } from '../../components/dialog/DetailsDrawer'
import { Modal } from '../../components/dialog/Dialog'
import { useSend } from '../../components/form/useSend'
import { useNow } from '../../components/hooks'
import { type Column, DataGrid } from '../../components/list/DataGrid'
import { FilterBar } from '../../components/list/FilterBar'
import { roleList } from '../../components/nodes/roles'
import { Action } from '../../components/page/Action'
import { Ago } from '../../components/page/Ago'
import { CopyText } from '../../components/page/CopyText'
import { Code, Details } from '../../components/page/Details'
import { Empty } from '../../components/page/Empty'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { notifySuccess } from '../../components/page/notify'
import { Page } from '../../components/page/Page'
import { useSearchState } from '../../components/page/useSearchState'
import { StateBadge } from '../../components/status/StateBadge'
import { certificateStates, lookOf } from '../../components/status/states'
import { dateTime } from '../../text/format'
import { AddCertificate } from './AddCertificate'
import { certificateSearch } from './search'
import { certificateState } from './state'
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
  fetch: (query) => must(api.GET('/v1/certificates', { params: { query } })),
  matches: (c, p) =>
    anyOf(p.node, c.node) &&
    anyOf(p.kind, c.kind) &&
    anyOf(p.revoked, String(c.revoked_at !== null)) &&
    hasText(p.q, c.node, c.id),
  moves: (a, b) => a.revoked_at !== b.revoked_at || a.current !== b.current || a.status !== b.status,
}

function State({ certificate }: { certificate: Certificate }) {
  const now = useNow()
  return <StateBadge look={lookOf(certificateStates, certificateState(certificate, now))} />
}

/** Returns the purpose of a certificate. */
function use(c: Certificate): string {
  if (c.kind !== 'https') return roleList(c.roles)
  if (c.directory) return 'HTTPS, external authority'
  return c.imported ? 'HTTPS, imported' : 'HTTPS, issued by the cluster'
}

const columns: Column<Certificate>[] = [
  { id: 'node', title: 'Node', width: 'minmax(150px, 1.2fr)', sort: 'node', cell: (c) => <b>{c.node}</b> },
  { id: 'state', title: 'State', width: '112px', cell: (c) => <State certificate={c} /> },
  { id: 'use', title: 'Purpose', width: 'minmax(150px, 1.3fr)', cell: use },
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
      <span className="card-name">{certificate.node}</span>
      <span>
        <State certificate={certificate} />
      </span>
      <span className="card-note">{use(certificate)}</span>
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
  const live = useLiveText()
  const cannotWrite = useDisabledReason('certificates:write')
  const filtered = q !== '' || node.length > 0 || kind !== 'any' || show !== 'valid'
  const clear = () => setSearch({ q: '', node: [], kind: 'any', show: 'valid' })
  const open = (certificate: string) => setSearch({ certificate, edit: '' }, { push: true })
  return (
    <Page
      title="Certificates"
      note={`Node certificates and HTTPS certificates · ${live}`}
      actions={
        <>
          <Button variant="default" onClick={() => setCA(true)}>
            Certificate authority
          </Button>
          <Action
            variant="filled"
            onClick={() => setSearch({ edit: '?', certificate: '' }, { push: true })}
            disabledReason={cannotWrite}
          >
            Add HTTPS certificate
          </Action>
        </>
      }
      fills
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
          nameOf={(certificate) => `certificate of ${certificate.node}`}
          sort={sort}
          onSort={(field) => setSearch({ sort: field })}
          onOpen={(certificate) => open(certificate.id)}
          opened={search.certificate || undefined}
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
        opened={search.edit === '?'}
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

interface DrawerProps {
  certificate: string
  onClose: () => void
  onRevoke: (c: Certificate) => void
  /** Called with the id of the new certificate. */
  onRotated: (certificate: string) => void
}

/** Returns the details of a certificate. */
function facts(data: Certificate): [string, ReactNode][] {
  return [
    [
      'Node',
      <Link key="node" to="/nodes" search={{ node: data.node }} className="plain-link">
        {data.node}
      </Link>,
    ],
    ['Purpose', use(data)],
    ...(data.directory ? [['Issued by', data.directory] as [string, ReactNode]] : []),
    ...(data.error
      ? [
          [
            'Installation failed',
            <span key="error" className="drawer-reason">
              {data.error}
            </span>,
          ] as [string, ReactNode],
        ]
      : []),
    ...(data.warning
      ? [
          [
            'Warning',
            <span key="warning" className="drawer-reason">
              {data.warning}
            </span>,
          ] as [string, ReactNode],
        ]
      : []),
    ['Valid from', dateTime(data.not_before)],
    ['Valid until', dateTime(data.not_after)],
    ['In use', inUse(data)],
    ...(data.kind === 'https' && data.renew_at
      ? [['Next renewal', dateTime(data.renew_at)] as [string, ReactNode]]
      : []),
    ...(data.fingerprint
      ? [['SHA-256', <Code key="fingerprint">{data.fingerprint}</Code>] as [string, ReactNode]]
      : []),
    ...(data.revoked_at ? [['Revoked', dateTime(data.revoked_at)] as [string, ReactNode]] : []),
    [data.kind === 'https' ? 'ID' : 'Serial', <Code key="id">{data.id}</Code>],
  ]
}

function CertificateDrawer({ certificate, onClose, onRevoke, onRotated }: DrawerProps) {
  const query = useQuery({
    queryKey: keys.one('certificates', certificate),
    queryFn: () => must(api.GET('/v1/certificates/{certificate}', { params: { path: { certificate } } })),
    enabled: certificate !== '',
  })
  const cannotWrite = useDisabledReason('certificates:write')
  return (
    <DetailsDrawer
      name={certificate}
      query={query}
      size={560}
      onClose={onClose}
      title={(data) =>
        data && (
          <>
            {data.node} <State certificate={data} />
          </>
        )
      }
    >
      {(data) => (
        <div className="drawer">
          <div className="drawer-actions">
            {data.kind === 'https' ? (
              <Rotate certificate={data} onRotated={onRotated} disabledReason={cannotWrite} />
            ) : (
              <Action
                variant="subtle"
                color="danger"
                onClick={() => onRevoke(data)}
                disabledReason={data.revoked_at ? 'Already revoked.' : cannotWrite}
              >
                Revoke…
              </Action>
            )}
          </div>
          <Details rows={facts(data)} />
          <Pem name={`${data.node}.pem`} text={data.pem} />
        </div>
      )}
    </DetailsDrawer>
  )
}

function inUse(c: Certificate): string {
  if (c.kind !== 'https') return c.current ? 'yes' : 'no, the node has a newer one'
  if (c.current) return 'yes, confirmed on the HTTPS port'
  return c.status === 'installing' ? 'not yet, installation is in progress' : 'no'
}

/** Replaces the key and certificate of a node, for the same host names. */
function Rotate({
  certificate,
  disabledReason,
  onRotated,
}: {
  certificate: Certificate
  disabledReason: string | undefined
  onRotated: (id: string) => void
}) {
  const queries = useQueryClient()
  const { busy, problem, send } = useSend()
  const rotate = () =>
    send(async (requestKey) => {
      const path = { certificate: certificate.id }
      const made = await must(
        api.POST('/v1/certificates/{certificate}/rotate', {
          params: { path },
          headers: { 'Bcm-Request-Id': requestKey },
        }),
      )
      notifySuccess(`Installing a new key and certificate on ${certificate.node}.`)
      await queries.invalidateQueries({ queryKey: keys.all('certificates') })
      onRotated(made.id)
    })
  const notIssuedHere =
    certificate.imported || certificate.directory
      ? 'Only certificates issued by the cluster can be rotated.'
      : undefined
  return (
    <>
      <Action
        variant="default"
        onClick={() => void rotate()}
        loading={busy}
        disabledReason={notIssuedHere ?? disabledReason}
      >
        Rotate
      </Action>
      {problem && <ErrorPanel problem={problem} />}
    </>
  )
}

/** Shows a certificate in PEM format, with buttons to copy and download it. */
function Pem({ name, text }: { name: string; text: string }) {
  return (
    <>
      <div className="drawer-actions">
        <CopyText text={text} />
        <Button
          variant="default"
          component="a"
          href={`data:application/x-pem-file,${encodeURIComponent(text)}`}
          download={name}
        >
          Download
        </Button>
      </div>
      <pre role="region" className="pem" tabIndex={0} aria-label={name}>
        {text}
      </pre>
    </>
  )
}

function RevokeDialog({ certificate, onClose }: { certificate: Certificate | undefined; onClose: () => void }) {
  const queries = useQueryClient()
  const confirm = async () => {
    await must(
      api.POST('/v1/certificates/{certificate}/revoke', { params: { path: { certificate: certificate!.id } } }),
    )
    notifySuccess(`Certificate of ${certificate!.node} revoked.`)
    await queries.invalidateQueries({ queryKey: keys.all('certificates') })
  }
  return (
    <ConfirmTyped
      opened={certificate !== undefined}
      onClose={onClose}
      title={`Revoke the certificate of ${certificate?.node ?? ''}?`}
      phrase={certificate?.node}
      verb="Revoke"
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
  const ca = useQuery({ queryKey: ['ca'], queryFn: () => must(api.GET('/v1/ca')) })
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
