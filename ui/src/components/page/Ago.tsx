import { exactTime, relativeTime } from '../../text/format'
import { useNow } from '../hooks'

/** Shows a time as "2 h ago", with the exact time as its tooltip. */
export function Ago({ at }: { at: string | null | undefined }) {
  const now = useNow()
  if (!at) return <>–</>
  return (
    <time dateTime={at} title={exactTime(at)}>
      {relativeTime(at, now)}
    </time>
  )
}
