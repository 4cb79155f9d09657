import { useDebouncedValue } from '@mantine/hooks'
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import type { Retention, RetentionPreview } from '../../api/types'
import { ShowMore } from '../../components/list/ShowMore'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { bytes, dateTime, plural } from '../../text/format'

/** Previews which backups of a task a retention would keep, and why. zone defaults to that of its schedule. */
export function KeptList({ task, retention, zone }: { task: string; retention: Retention; zone?: string }) {
  const [debouncedRetention] = useDebouncedValue(retention, 300)
  const preview = useQuery({
    queryKey: keys.top('backups', { task, retention: debouncedRetention, zone }), // every backup can change it
    queryFn: () =>
      unwrap(
        api.POST('/v1/tasks/{task}/retention/preview', {
          params: { path: { task } },
          body: { retention: debouncedRetention, zone },
        }),
      ),
    placeholderData: keepPreviousData,
    retry: false,
  })
  if (preview.error) return <ErrorPanel problem={asProblem(preview.error)} onRetry={() => void preview.refetch()} />
  if (!preview.data) return <p className="cell-muted">Preparing the preview…</p>
  return <Kept preview={preview.data} />
}

/** Summarises the preview: "12 backups are kept, 3 backups (40.0 GiB) are deleted." */
export function keptText(preview: Pick<RetentionPreview, 'kept' | 'gone' | 'items'>): string {
  if (preview.kept + preview.gone === 0) return 'No backups yet.'

  const size = preview.items.filter((item) => !item.keep).reduce((sum, item) => sum + item.bytes, 0)
  const later = preview.items.filter((item) => item.later).length
  const are = (n: number) => (n === 1 ? 'is' : 'are')
  const kept = preview.kept - later
  const parts = [
    `${plural(kept, 'backup')} ${are(kept)} kept`,
    preview.gone > 0 && `${plural(preview.gone, 'backup')} (${bytes(size)}) ${are(preview.gone)} deleted`,
    later > 0 && `${plural(later, 'backup')} ${are(later)} deleted later`,
    preview.gone + later === 0 && 'none is deleted now',
  ]

  return `${parts.filter(Boolean).join(', ')}.`
}

type Item = RetentionPreview['items'][number]

const isLost = ({ keep, later }: Item) => !keep || later

function fateText({ keep, later, reasons }: Item): string {
  if (!keep) return 'deleted, no rule applies'
  return later ? `deleted later; kept for now: ${reasons.join(', ')}` : reasons.join(', ')
}

function Kept({ preview }: { preview: RetentionPreview }) {
  const gone = preview.items.filter(isLost)
  const kept = preview.items.filter((item) => !isLost(item))

  return (
    <div className="kept">
      <p className={gone.length > 0 ? 'cell-warn' : undefined}>{keptText(preview)}</p>
      {gone.length > 0 && <Dates label="Deleted" items={gone} />}
      {kept.length > 0 && <Dates label="Kept" items={kept} />}
    </div>
  )
}

function Dates({ label, items }: { label: string; items: Item[] }) {
  return (
    <ShowMore items={items}>
      {(shown) => (
        <ul aria-label={label}>
          {shown.map((item) => (
            <li key={item.backup} className={item.keep ? undefined : 'is-gone'}>
              <time dateTime={item.started_at}>{dateTime(item.started_at)}</time>
              <span className="cell-muted">{fateText(item)}</span>
            </li>
          ))}
        </ul>
      )}
    </ShowMore>
  )
}
