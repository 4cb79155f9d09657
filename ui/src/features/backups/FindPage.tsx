import { Button, Select, TextInput } from '@mantine/core'
import { keepPreviousData, useInfiniteQuery, useQuery } from '@tanstack/react-query'
import { type FormEvent, useEffect, useState } from 'react'
import { api, unwrap } from '../../api/client'
import { asProblem } from '../../api/problem'
import { useRight } from '../../api/session'
import type { FoundFile } from '../../api/types'
import { allClients, allTasks } from '../../components/form/names'
import { IconSearch } from '../../components/icons'
import { DayFilter } from '../../components/list/DayFilter'
import { Empty } from '../../components/page/Empty'
import { ErrorPanel } from '../../components/page/ErrorPanel'
import { Page } from '../../components/page/Page'
import { useSearchState } from '../../components/page/useSearchState'
import { ownedByCluster } from '../../components/sesam/origin'
import { dayLimit } from '../../text/days'
import { count, plural } from '../../text/format'
import { fileName } from '../../text/paths'
import { type FileQuery, Found, type FoundRow, type RowActions } from './Found'
import { FoundAnywhere } from './FoundAnywhere'
import { HistoryDrawer } from './HistoryDrawer'
import { downloadUrl } from './paths'
import { RestoreDialog } from './RestoreDialog'
import { findSearch } from './search'
import './backups.css'

const pageSize = 100

/** Searches the backups of a client for files, page by page. */
function useFoundFiles({ client, task, name, from, to }: FileQuery) {
  return useInfiniteQuery({
    queryKey: ['backups', 'find', client, task, name, from, to],
    queryFn: ({ pageParam }) => {
      const query = {
        name,
        limit: pageSize,
        ...(task && { task }),
        ...(from && { from: dayLimit(from, false)[0] }),
        ...(to && { to: dayLimit(to, true)[0] }),
        ...(pageParam && { next: pageParam }),
      }
      return unwrap(api.GET('/v1/clients/{client}/files', { params: { path: { client }, query } }))
    },
    initialPageParam: '',
    getNextPageParam: (page) => page.next || undefined,
    placeholderData: keepPreviousData,
    staleTime: 'static', // a search is too costly to repeat after each change
    gcTime: 30_000,
    retry: false,
  })
}

/** Searches all backups for a file by name: those of one client, or of all. */
export function FindPage() {
  const [search, setSearch] = useSearchState(findSearch)
  const { client, task, name, from, to, path, of } = search
  const canListClients = useRight('data:read') // without it, the user types the name of the client
  const clients = ownedByCluster(useQuery(allClients).data ?? [])
  const tasks = ownedByCluster(useQuery({ ...allTasks, enabled: client !== '' }).data ?? [])
  const [restoring, setRestoring] = useState<FoundFile>()
  const [typed, setTyped] = useState(name)
  useEffect(() => setTyped(name), [name])
  const submit = (event: FormEvent) => {
    event.preventDefault()
    setTyped(fileName(typed))
    setSearch({ name: fileName(typed) }, { push: true })
  }
  const rowActions = {
    onHistory: (row: FoundRow) => setSearch({ path: row.path, of: row.client ?? '' }, { push: true }),
    onRestore: setRestoring,
  }
  return (
    <Page title="Find a file" note="Search all backups by file name">
      <section className="card files" aria-label="Files found">
        <form className="find" role="search" onSubmit={submit}>
          <TextInput
            label="Name"
            placeholder="Part of the name, or *.sql"
            autoFocus={name === ''}
            value={typed}
            onChange={(e) => setTyped(e.currentTarget.value)}
            spellCheck={false}
            autoComplete="off"
          />
          {canListClients ? (
            <Select
              label="Client"
              placeholder="All"
              data={clients.map(({ name }) => name)}
              value={client || null}
              onChange={(value) => setSearch({ client: value ?? '', task: '' })}
              clearable
              clearButtonProps={{ 'aria-label': 'All clients' }}
              searchable
            />
          ) : (
            <TextInput
              label="Client"
              placeholder="All"
              value={client}
              onChange={(e) => setSearch({ client: e.currentTarget.value })}
              spellCheck={false}
              autoComplete="off"
            />
          )}
          {canListClients && client !== '' && (
            <Select
              label="Task"
              placeholder="Any"
              data={tasks.filter((one) => one.client === client).map(({ name }) => name)}
              value={task || null}
              onChange={(value) => setSearch({ task: value ?? '' })}
              clearable
              clearButtonProps={{ 'aria-label': 'Any task' }}
              searchable
            />
          )}
          <DayFilter from={from} to={to} onChange={setSearch} />
          <Button type="submit" leftSection={<IconSearch size={15} />} disabled={fileName(typed) === ''}>
            Search
          </Button>
        </form>
        {name === '' && (
          <Empty title="Which file do you need?">Enter part of its name. Upper and lower case don’t matter.</Empty>
        )}
        {name !== '' &&
          (client === '' ? (
            <FoundAnywhere {...search} {...rowActions} />
          ) : (
            <FoundInClient {...search} {...rowActions} />
          ))}
      </section>
      <HistoryDrawer
        client={client || of}
        task={task}
        path={path}
        onClose={() => setSearch({ path: '', of: '' }, { push: true })}
      />
      <RestoreDialog
        backup={restoring?.backup ?? ''}
        paths={restoring ? [restoring.path] : []}
        download={restoring && downloadUrl(restoring)}
        onClose={() => setRestoring(undefined)}
      />
    </Page>
  )
}

/** The files of one client, page by page. */
function FoundInClient({ onHistory, onRestore, ...asked }: FileQuery & RowActions) {
  const found = useFoundFiles(asked)
  const first = found.data?.pages[0]
  const rows = found.data?.pages.flatMap((page) => page.items) ?? []
  return (
    <>
      {found.error && <ErrorPanel problem={asProblem(found.error)} onRetry={() => void found.refetch()} />}
      {found.isPending && <p className="files-foot">Searching…</p>}
      {first && rows.length === 0 && (
        <Empty title={first.partial ? 'The search is incomplete' : `No files match “${asked.name}”`}>
          {searchedText(first)}
        </Empty>
      )}
      {rows.length > 0 && <Found rows={rows} onHistory={onHistory} onRestore={onRestore} />}
      {first && rows.length > 0 && (
        <p className="files-foot">
          {plural(first.total, 'file')} found. {searchedText(first)}{' '}
          {found.hasNextPage && (
            <Button variant="default" onClick={() => void found.fetchNextPage()} loading={found.isFetchingNextPage}>
              Show more
            </Button>
          )}
        </p>
      )}
    </>
  )
}

/** Describes how many backups were searched. */
export function searchedText(found: { backups: number; searched: number; partial: boolean }): string {
  const all = `${count(found.searched)} of ${plural(found.backups, 'backup')} searched`
  if (!found.partial) return `${all}.`
  return (
    `${all}. There may be more results: a backup can’t be read, or the search is too large. ` +
    'To narrow it, enter more of the name or select fewer days.'
  )
}
