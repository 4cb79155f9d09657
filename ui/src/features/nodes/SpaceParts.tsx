import { useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useDisabledReason } from '../../api/session'
import { Code, Details } from '../../components/page/Details'
import { bytes, dateTime } from '../../text/format'

/** Shows where the space of a storage is. The drawer lists old copies separately. */
export function SpaceParts({ node }: { node: string }) {
  const { data } = useQuery({
    queryKey: [...keys.one('nodes', node), 'space'],
    queryFn: () => unwrap(api.GET('/v1/nodes/{node}/space', { params: { path: { node } } })),
    enabled: !useDisabledReason('data:read'),
    refetchInterval: 30_000,
  })
  if (!data) return null

  const rows = data.parts
    .filter((part) => part.bytes > 0 && part.kind !== 'old_copies')
    .map((part): [string, string] => {
      const size = `${part.estimated ? 'about ' : ''}${bytes(part.bytes)}`
      const until = part.until ? ` until ${dateTime(part.until)}` : ''
      return [part.title, size + until + (part.note && `; ${part.note}`)]
    })

  return (
    <>
      <h2>Space</h2>
      <Details rows={rows} />
      {[...data.risks, ...data.problems, ...data.waits_for].slice(0, 5).map((line) => (
        <p key={line}>{line}</p>
      ))}
      <p>
        To free space sooner, run <Code>{`bcm storage space ${node} --free`}</Code>.
      </p>
    </>
  )
}
