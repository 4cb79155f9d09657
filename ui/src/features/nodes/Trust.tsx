import { Code, Details } from '../../components/page/Details'
import { dateTime } from '../../text/format'
import { formatFingerprint, type PresentedCertificate } from './certificate'

/** Shows a certificate that the user is asked to trust. */
export function Trust({ shown, children }: { shown: PresentedCertificate; children?: React.ReactNode }) {
  const selfSigned = shown.subject === shown.issuer
  return (
    <>
      {children ?? (
        <p>
          This is the certificate of the server. Compare its fingerprint with the one on the server, for example in the
          server’s own console. If you trust it, the cluster accepts only this certificate.
        </p>
      )}
      <Details
        rows={[
          ...(shown.release ? ([['Release', shown.release]] as [string, React.ReactNode][]) : []),
          ['Subject', shown.subject],
          ['Issued by', selfSigned ? 'self-signed' : shown.issuer],
          ['Valid until', dateTime(shown.until)],
          [
            'Fingerprint',
            <span key="print" className="fingerprint">
              <Code>{formatFingerprint(shown.fingerprint)}</Code>
            </span>,
          ],
        ]}
      />
    </>
  )
}
