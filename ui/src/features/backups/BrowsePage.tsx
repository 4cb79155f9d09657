import { Button, TextInput } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { Link, useNavigate, useParams } from '@tanstack/react-router'
import { useEffect, useState } from 'react'
import { asProblem } from '../../api/problem'
import { useDisabledReason, useMe } from '../../api/session'
import type { FileEntry } from '../../api/types'
import { useDelayed } from '../../components/hooks'
import { IconDownload, IconFile, IconFolder, IconLink } from '../../components/icons'
import { BulkAction, BulkBar } from '../../components/list/BulkBar'
import { Action } from '../../components/page/Action'
import { Empty } from '../../components/page/Empty'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { Page } from '../../components/page/Page'
import { useSearchState } from '../../components/page/useSearchState'
import { ConditionNote } from '../../components/runs/BackupView'
import { passedOverText } from '../../components/runs/newest'
import { dateOf, titleOf } from '../../components/runs/run'
import { bytes, count, dateTime } from '../../text/format'
import { breadcrumbs, joinPath } from '../../text/paths'
import { DateSwitch } from './DateSwitch'
import { DeletedFiles, LastBackupWith } from './DeletedFiles'
import { entriesPerPage, useFolder } from './folder'
import { useBackup } from './hooks'
import { useOriginalPaths } from './originalPaths'
import { archiveUrl, contentUrl } from './paths'
import { RestoreDialog } from './RestoreDialog'
import { browseSearch } from './search'
import './backups.css'

/** Browses the files of a backup. */
export function BrowsePage() {
  const mayDownload = !useMe().no_download
  const { id } = useParams({ strict: false }) as { id: string }
  const [{ path, instead }, setSearch] = useSearchState(browseSearch)
  const backup = useBackup(id).data
  const [typed, setTyped] = useState({ path, text: '' })
  const [debounced] = useDebouncedValue(typed, 300)
  const start = debounced.path === path ? debounced.text : ''
  const folder = useFolder(id, path, start)
  const first = folder.data?.pages[0]
  const entries = folder.data?.pages.flatMap((page) => page.items) ?? []
  const paged = first !== undefined && first.total > entriesPerPage
  const at = first?.at ?? (path || '/')
  const original = useOriginalPaths(id, [at]) ?? []
  const navigate = useNavigate()
  const [selected, setSelected] = useState<ReadonlySet<string>>(new Set())
  const [restoring, setRestoring] = useState<string[]>([])
  const cannotRestore = useDisabledReason('backups:restore')
  useEffect(() => setSelected(new Set()), [id, at])
  const shownSelected = entries.filter(({ name }) => selected.has(name)).length

  const toggle = (name: string) => {
    const next = new Set(selected)
    if (!next.delete(name)) next.add(name)
    setSelected(next)
  }
  const restore = () => setRestoring(selected.size > 0 ? [...selected].map((name) => joinPath(at, name)) : [at])
  const problem = folder.error ? asProblem(folder.error) : undefined
  const isMissing = problem?.status === 404 && backup !== undefined && at !== '/'
  const showLoading = useDelayed(folder.isPending, 150)
  return (
    <Page
      title="Files"
      note={
        <>
          <Link to="/backups">Backups</Link> /{' '}
          <Link to="/backups/$id" params={{ id }}>
            {backup ? `${titleOf(backup)}, ${dateOf(backup)}` : id}
          </Link>
        </>
      }
      actions={
        <>
          <Action onClick={() => void navigate({ to: '/backups/$id', params: { id } })}>Back to backup</Action>
          {mayDownload && (
            <Button
              variant="default"
              component="a"
              href={archiveUrl(id, at, 'tar.gz')}
              download
              leftSection={<IconDownload size={15} />}
            >
              Download as tar.gz
            </Button>
          )}
          <Action variant="filled" onClick={restore} disabledReason={cannotRestore}>
            {selected.size > 0 ? `Restore ${count(selected.size)} selected` : 'Restore folder'}
          </Action>
        </>
      }
    >
      {instead && <PassedOver id={instead} />}
      {backup && <ConditionNote backup={backup} />}
      <section className="card files" aria-label="Files">
        <div className="files-head">
          <nav className="crumbs" aria-label="Path">
            {breadcrumbs(at).map(({ name, path: to }, i) => (
              <button
                key={to}
                type="button"
                onClick={() => setSearch({ path: to }, { push: true })}
                disabled={to === at}
              >
                {i === 0 ? 'All' : name}
              </button>
            ))}
          </nav>
          {backup && <DateSwitch backup={backup} path={original.length === 1 ? original[0]! : at} />}
        </div>
        {original.length > 0 && (
          <p className="files-origin">
            On the client: <code>{original.join(', ')}</code>
          </p>
        )}
        {problem && !isMissing && <ErrorPanel problem={problem} onRetry={() => void folder.refetch()} />}
        {isMissing && (
          <Empty
            title="This backup has no such folder"
            action="Show what it has"
            onAction={() => setSearch({ path: '' }, { push: true })}
          >
            {backup && <LastBackupWith backup={backup} path={at} />}
          </Empty>
        )}
        {showLoading && <p className="files-note">Reading the backup…</p>}
        {paged && (
          <div className="files-origin">
            <TextInput
              label="Start at the name"
              description="Capital letters sort before small ones."
              maw={360}
              value={typed.path === path ? typed.text : ''}
              onChange={(event) => setTyped({ path, text: event.currentTarget.value })}
            />
          </div>
        )}
        {first && entries.length === 0 && (
          <Empty title={start ? `No names follow “${start}”` : 'This folder is empty'} />
        )}
        {entries.length > 0 && (
          <Entries
            entries={paged ? entries : foldersFirst(entries)}
            backup={id}
            at={at}
            selected={selected}
            onToggle={toggle}
            onToggleAll={() =>
              setSelected(
                new Set(shownSelected === entries.length ? [] : [...selected, ...entries.map(({ name }) => name)]),
              )
            }
            onOpen={(name) => setSearch({ path: joinPath(at, name) }, { push: true })}
          />
        )}
        {paged && (
          <p className="files-foot" role="status">
            {count(entries.length)} of {count(first.total)} entries.{' '}
            {folder.hasNextPage && (
              <Button variant="subtle" loading={folder.isFetching} onClick={() => void folder.fetchNextPage()}>
                Show more
              </Button>
            )}
          </p>
        )}
        {first && <DeletedFiles backup={id} folder={at} />}
        <BulkBar
          selection={{
            rows: [...selected],
            hidden: selected.size - shownSelected,
            clear: () => setSelected(new Set()),
          }}
        >
          <BulkAction onClick={restore} disabledReason={cannotRestore}>
            Restore
          </BulkAction>
        </BulkBar>
      </section>
      <RestoreDialog backup={id} paths={restoring} onClose={() => setRestoring([])} />
    </Page>
  )
}

interface EntriesProps {
  entries: FileEntry[]
  backup: string
  at: string
  selected: ReadonlySet<string>
  onToggle: (name: string) => void
  onToggleAll: () => void
  onOpen: (name: string) => void
}

const icons: Record<string, typeof IconFile> = { directory: IconFolder, symlink: IconLink }

function foldersFirst(entries: FileEntry[]): FileEntry[] {
  return [...entries].sort(
    (a, b) => Number(b.type === 'directory') - Number(a.type === 'directory') || a.name.localeCompare(b.name),
  )
}

function Entries({ entries, backup, at, selected, onToggle, onToggleAll, onOpen }: EntriesProps) {
  const mayDownload = !useMe().no_download
  return (
    <table className="file-table">
      <thead>
        <tr>
          <th scope="col" className="grid-box">
            <input
              type="checkbox"
              aria-label="Select all that are shown"
              checked={entries.every(({ name }) => selected.has(name))}
              onChange={onToggleAll}
            />
          </th>
          <th scope="col">Name</th>
          <th scope="col">Size</th>
          <th scope="col">Modified</th>
          <th scope="col">Mode</th>
          <th scope="col">
            <span className="visually-hidden">Download</span>
          </th>
        </tr>
      </thead>
      <tbody>
        {entries.map((entry) => {
          const Icon = icons[entry.type] ?? IconFile
          const path = joinPath(at, entry.name)
          const content = entry.type === 'directory' ? archiveUrl(backup, path, 'zip') : contentUrl(backup, path)
          const file = entry.type === 'directory' ? `${entry.name}.zip` : entry.name
          return (
            <tr key={entry.name} className={selected.has(entry.name) ? 'is-selected' : undefined}>
              <td className="grid-box">
                <input
                  type="checkbox"
                  aria-label={`Select ${entry.name}`}
                  checked={selected.has(entry.name)}
                  onChange={() => onToggle(entry.name)}
                />
              </td>
              <td>
                <span className="cell-name">
                  <Icon size={16} stroke={1.6} aria-hidden="true" />
                  {entry.type === 'directory' ? (
                    <button type="button" onClick={() => onOpen(entry.name)}>
                      {entry.name}
                    </button>
                  ) : (
                    <span>{entry.name}</span>
                  )}
                </span>
              </td>
              <td className="cell-number">{entry.type === 'file' || entry.size > 0 ? bytes(entry.size) : '–'}</td>
              <td className="cell-muted cell-number">{dateTime(entry.modified_at)}</td>
              <td className="cell-mono">{entry.mode}</td>
              <td>
                {mayDownload && (entry.type === 'file' || entry.type === 'directory') && (
                  <a href={content} download={file} aria-label={`Download ${file}`}>
                    <IconDownload size={16} />
                  </a>
                )}
              </td>
            </tr>
          )
        })}
      </tbody>
    </table>
  )
}

function PassedOver({ id }: { id: string }) {
  const backup = useBackup(id).data
  return backup?.condition_text && <p className="drawer-reason">{passedOverText(backup)}</p>
}
