import { useDebouncedValue } from '@mantine/hooks'
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { keys } from '../../api/queries'
import type { Retention, RetentionPreview } from '../../api/types'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { bytes, dateTime, plural } from '../../text/format'

const maxShown = 30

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
  const kept = `${plural(preview.kept, 'backup')} ${preview.kept === 1 ? 'is' : 'are'} kept`
  return preview.gone === 0
    ? `${kept}, none deleted.`
    : `${kept}, ${plural(preview.gone, 'backup')} (${bytes(size)}) ${preview.gone === 1 ? 'is' : 'are'} deleted.`
}

function Kept({ preview }: { preview: RetentionPreview }) {
  return (
    <div className="kept">
      <p className={preview.gone > 0 ? 'cell-warn' : undefined}>{keptText(preview)}</p>
      {preview.items.length > 0 && (
        <ul>
          {preview.items.slice(0, maxShown).map((item) => (
            <li key={item.backup} className={item.keep ? undefined : 'is-gone'}>
              <time dateTime={item.started_at}>{dateTime(item.started_at)}</time>
              <span className="cell-muted">{item.keep ? item.reasons.join(', ') : 'deleted, no rule applies'}</span>
            </li>
          ))}
        </ul>
      )}
      {preview.items.length > maxShown && (
        <p className="cell-muted">and {plural(preview.items.length - maxShown, 'older backup')}</p>
      )}
    </div>
  )
}
