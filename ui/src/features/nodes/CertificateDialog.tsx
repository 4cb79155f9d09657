import { useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import type { Node } from '../../api/types'
import { useSend } from '../../components/change/useSend'
import { Modal } from '../../components/dialog/Dialog'
import { ChangeForm } from '../../components/form/ChangeForm'
import { FormFoot } from '../../components/form/FormFoot'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { notifySuccess } from '../../components/page/notify'
import { fetchCertificate, type PresentedCertificate } from './certificate'
import { Trust } from './Trust'

/** Compares a server's current certificate with the trusted one, and can trust a new one. */
export function CertificateDialog({ node, onClose }: { node: Node | undefined; onClose: () => void }) {
  return (
    <Modal opened={node !== undefined} onClose={onClose} title={`Certificate of ${node?.name ?? ''}`} size={480}>
      {node?.server && (
        <Body node={node} address={node.server.address} trusted={node.server.fingerprint} onClose={onClose} />
      )}
    </Modal>
  )
}

interface BodyProps {
  node: Node
  address: string
  trusted: string
  onClose: () => void
}

function Body({ node, address, trusted, onClose }: BodyProps) {
  const shown = useQuery({
    queryKey: [...keys.one('nodes', node.id), 'certificate', address],
    queryFn: () => fetchCertificate(address),
    staleTime: 0,
    gcTime: 0,
    retry: false,
  })
  if (shown.error) return <ErrorPanel problem={asProblem(shown.error)} onRetry={() => void shown.refetch()} />
  if (!shown.data) return <p className="cell-muted">Connecting to the server…</p>
  return <Compare node={node} shown={shown.data} trusted={trusted} onClose={onClose} />
}

function Compare({
  node,
  shown,
  trusted,
  onClose,
}: {
  node: Node
  shown: PresentedCertificate
  trusted: string
  onClose: () => void
}) {
  const { busy, problem, send } = useSend()
  const same = shown.fingerprint === trusted
  const submit = () =>
    send(async () => {
      const body = { fingerprint: shown.fingerprint }
      await unwrap(
        api.PATCH('/v1/nodes/{node}', {
          params: { path: { node: node.id } },
          body,
        }),
      )
      notifySuccess(`New certificate of ${node.name} trusted.`)
      onClose()
    })
  return (
    <ChangeForm name="certificate" className="dialog" onSubmit={submit}>
      <Trust shown={shown}>
        {same ? (
          <p className="drawer-note">The server uses the trusted certificate.</p>
        ) : node.server?.trusted_ca && node.status === 'online' ? (
          <p className="drawer-note">The server is trusted by its CA, so this certificate needs no confirmation.</p>
        ) : (
          <p className="drawer-reason">
            The server’s certificate differs from the trusted one. It may have been renewed, or someone may be
            intercepting the connection. Compare the fingerprint with the one on the server before you trust it.
          </p>
        )}
      </Trust>
      <FormFoot
        submitLabel="Trust certificate"
        busy={busy}
        disabled={same}
        problem={problem}
        onCancel={onClose}
        cancelLabel={same ? 'Close' : 'Cancel'}
      />
    </ChangeForm>
  )
}
