import { useLayoutEffect, useRef, useState } from 'react'
import { asProblem } from '../../api/problem'
import type { FolderEntry } from '../../api/types'
import { useDelayed } from '../../components/hooks'
import { IconFile, IconFolder, IconLink } from '../../components/icons'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { bytes, count } from '../../text/format'
import { breadcrumbs } from '../../text/paths'
import { type FolderSource, useFolder } from './folders'

interface Props {
  reader: FolderSource
  /** A path whose folder is open at first. */
  start: string
  /** The chosen paths. */
  paths: string[]
  /** Whether the folders belong to another machine than the client. */
  onOtherMachine: boolean
  onToggle: (path: string) => void
}

/** Browses the folders of a node live, to choose what to back up. */
export function FolderPicker({ reader, start, paths, onOtherMachine, onToggle }: Props) {
  const [currentPath, setCurrentPath] = useState(breadcrumbs(start).at(-2)?.path ?? '/')
  const query = useFolder(reader, currentPath, true)
  const folder = query.error ? undefined : query.data
  const showLoading = useDelayed(query.isFetching, 300)
  const list = useRef<HTMLUListElement>(null)
  const opened = useRef(false)
  const open = (path: string) => {
    opened.current = true
    setCurrentPath(path)
  }
  useLayoutEffect(() => {
    if (opened.current) list.current?.focus() // the button that had the focus is gone
    opened.current = false
  }, [folder?.path])
  const unlistedCount = folder ? folder.total - folder.items.length : 0
  return (
    <section className="picker" aria-label="Folders">
      <p className="picker-title">{query.data ? `Folders of ${query.data.node}` : 'Folders'}</p>
      <nav className="crumbs" aria-label="Path">
        {breadcrumbs(currentPath).map(({ name, path }) => (
          <button key={path} type="button" onClick={() => open(path)} disabled={path === currentPath}>
            {name}
          </button>
        ))}
        <span className="picker-note" role="status">
          {showLoading && 'Loading…'}
        </span>
      </nav>
      {query.error && <ErrorPanel problem={asProblem(query.error)} onRetry={() => void query.refetch()} />}
      {folder && !folder.readable && <p className="picker-note">This folder can’t be read: {folder.problem}</p>}
      {folder?.target && <p className="picker-note">{`${folder.path} is a link to ${folder.target}.`}</p>}
      {folder?.readable && folder.type !== 'directory' && (
        <p className="picker-note">This is a file. To back it up, tick it in its folder.</p>
      )}
      {folder?.readable && folder.type === 'directory' && (
        <ul ref={list} tabIndex={-1} aria-label={folder.path}>
          {folder.items.length > 0 && !(onOtherMachine && folder.path === '/') && (
            <Entry entry={{ ...folder, name: `all of ${folder.path}` }} paths={paths} onToggle={onToggle} />
          )}
          {folder.items.map((entry) => (
            <Entry key={entry.name} entry={entry} paths={paths} onToggle={onToggle} onOpen={open} />
          ))}
          {folder.items.length === 0 && <li className="picker-note">This folder is empty.</li>}
        </ul>
      )}
      {unlistedCount > 0 && folder && (
        <p className="picker-note">
          {count(folder.items.length)} of {count(folder.total)} entries. Type the paths of others below.
        </p>
      )}
    </section>
  )
}

/** Returns the chosen folder that contains a path. */
export function coveredBy(path: string, paths: string[]): string | undefined {
  return paths.find(
    (parent) => parent !== path && path.startsWith(parent === '/' ? '/' : `${parent.replace(/\/+$/, '')}/`),
  )
}

const icons: Record<string, typeof IconFile> = { directory: IconFolder, symlink: IconLink }

function Entry({
  entry,
  paths,
  onToggle,
  onOpen,
}: { entry: FolderEntry; onOpen?: (path: string) => void } & Pick<Props, 'paths' | 'onToggle'>) {
  const { name, path = '', type, readable } = entry
  const Icon = icons[type] ?? IconFile
  const chosen = paths.includes(path)
  const parent = path && coveredBy(path, paths)
  const note = parent
    ? `included in ${parent}`
    : entry.problem || (path ? '' : 'unusual name: choose its folder') || (type === 'file' ? bytes(entry.size) : '')
  return (
    <li className={chosen ? 'is-selected' : undefined}>
      <span className="grid-box">
        <input
          type="checkbox"
          aria-label={`Back up ${name}`}
          checked={chosen || Boolean(parent)}
          disabled={Boolean(parent) || (!chosen && (!readable || path === ''))}
          onChange={() => onToggle(path)}
        />
      </span>
      <Icon size={16} stroke={1.6} aria-hidden="true" />
      {onOpen && path && readable && (type === 'directory' || type === 'symlink') ? (
        <button type="button" onClick={() => onOpen(path)}>
          {name}
        </button>
      ) : (
        <span className="picker-name">{name}</span>
      )}
      <span className="picker-note">{note}</span>
    </li>
  )
}
