import { Highlight } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { createSpotlight, Spotlight, useSpotlight } from '@mantine/spotlight'
import type { Icon } from '@tabler/icons-react'
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { type KeyboardEvent, useEffect, useLayoutEffect, useState } from 'react'
import { api, unwrap } from '../api/client'
import { hasRight } from '../api/rights'
import { useMe } from '../api/session'
import { useEscape } from '../components/dialog/useEscape'
import {
  IconBackups,
  IconClients,
  IconFind,
  IconManual,
  IconNodes,
  IconRun,
  IconSearch,
  IconTasks,
  IconUser,
} from '../components/icons'
import { isRemote, refOf } from '../components/sesam/origin'
import { backupLook } from '../components/status/states'
import { findSections } from '../features/manual/sections'
import { dateTime } from '../text/format'
import { fileName } from '../text/paths'
import { canOpen } from './access'
import { commands } from './commands'
import { matches, pages } from './pages'

const [store, palette] = createSpotlight()

/** Opens and closes the search. */
export { palette }

const minManualSearch = 3

interface Hit {
  id: string
  label: string
  note: string
  icon: Icon
  go: () => void
}

interface Group {
  title: string
  hits: Hit[]
}

/** Searches the server and returns a few matches of each kind. */
async function search(q: string) {
  const query = { q, limit: 6 }
  const [nodes, tasks, clients, backups, users] = await Promise.allSettled([
    unwrap(api.GET('/v1/nodes', { params: { query } })),
    unwrap(api.GET('/v1/tasks', { params: { query } })),
    unwrap(api.GET('/v1/clients', { params: { query } })),
    unwrap(api.GET('/v1/backups', { params: { query } })),
    unwrap(api.GET('/v1/users', { params: { query } })),
  ])
  const items = <T,>(result: PromiseSettledResult<{ items: T[] }>) =>
    result.status === 'fulfilled' ? result.value.items : []
  return {
    nodes: items(nodes),
    tasks: items(tasks),
    clients: items(clients),
    backups: items(backups),
    users: items(users),
  }
}

/** Returns a note that distinguishes an object from others of the same name. */
function distinguishingNote(row: { origin: string; seen_at?: string }, ...facts: (string | undefined)[]): string {
  return [...facts, isRemote(row) && `on ${row.origin}`].filter(Boolean).join(', ')
}

/**
 * Returns the pages and commands that the user may use: those that are named like the text, and those
 * that are only related to it.
 */
function usePagesAndCommands(text: string): { named: Group[]; related: Group } {
  const navigate = useNavigate()
  const { rights } = useMe()
  const pageHits = pages
    .filter(({ to, title, words }) => canOpen(to, rights) && matches(text, title, words))
    .map(({ to, title, note, icon }) => ({ id: to, label: title, note, icon, go: () => void navigate({ to }) }))
  const actions = commands
    .filter(({ label, words, right }) => hasRight(rights, right) && matches(text, label, words))
    .map(({ label, note, to, search }) => ({
      id: label,
      label,
      note,
      icon: IconRun,
      go: () => void navigate({ to, search }),
    }))
  const isNamed = ({ label }: Hit) => label.toLowerCase().includes(text.toLowerCase())
  return {
    named: [
      { title: 'Pages', hits: pageHits.filter(isNamed) },
      { title: 'Commands', hits: actions.filter(isNamed) },
    ],
    related: { title: 'Related', hits: [...pageHits, ...actions].filter((hit) => !isNamed(hit)) },
  }
}

/** Returns the offer to search the backups for a file with that name. */
function useFileSearch(text: string): Group {
  const navigate = useNavigate()
  const { rights } = useMe()
  const name = fileName(text)
  if (!name || !canOpen('/find', rights)) return { title: 'Files', hits: [] }

  const hit = {
    id: 'files',
    label: `Search the backups for “${name}”`,
    note: 'Find a file by its name',
    icon: IconFind,
    go: () => void navigate({ to: '/find', search: { name } }),
  }
  return { title: 'Files', hits: [hit] }
}

/** Returns the sections of the manual that have all words of the text. */
function useManual(text: string): Group {
  const navigate = useNavigate()
  const sections = useQuery({
    queryKey: ['manual'],
    queryFn: async () => (await import('../features/manual/manual')).readSections(),
    enabled: text.length >= minManualSearch,
    staleTime: 'static',
  }).data

  const hits = findSections(text.length < minManualSearch ? [] : (sections ?? []), text).map(
    ({ page, id, title, pageTitle }) => ({
      id: `${page}#${id}`,
      label: title,
      note: pageTitle,
      icon: IconManual,
      go: () => void navigate({ to: '/manual/$page', params: { page }, hash: id }),
    }),
  )
  return { title: 'Manual', hits }
}

/** Returns the matching objects by kind, and whether they still belong to an earlier text. */
function useObjects(text: string): { objects: Group[]; searching: boolean } {
  const navigate = useNavigate()
  const [debouncedText] = useDebouncedValue(text, 150)
  const query = useQuery({
    queryKey: ['palette', debouncedText],
    queryFn: () => search(debouncedText),
    enabled: debouncedText !== '',
    placeholderData: keepPreviousData,
    retry: false,
  })
  if (text === '') return { objects: [], searching: false }

  const found = query.data
  const searching = debouncedText !== text || query.isPending || query.isPlaceholderData
  if (!found) return { objects: [], searching }

  const objects: Group[] = [
    {
      title: 'Nodes',
      hits: found.nodes.map((n) => ({
        id: n.id,
        label: n.name,
        note: n.address || n.id,
        icon: IconNodes,
        go: () => void navigate({ to: '/nodes', search: { node: n.name } }),
      })),
    },
    {
      title: 'Tasks',
      hits: found.tasks.map((t) => ({
        id: t.id,
        label: t.name,
        note: distinguishingNote(t, t.client),
        icon: IconTasks,
        go: () => void navigate({ to: '/tasks', search: { task: refOf(t) } }),
      })),
    },
    {
      title: 'Clients',
      hits: found.clients.map((c) => ({
        id: c.id,
        label: c.name,
        note: distinguishingNote(c, c.address || c.id),
        icon: IconClients,
        go: () => void navigate({ to: '/clients/$client', params: { client: refOf(c) } }),
      })),
    },
    {
      title: 'Backups',
      hits: found.backups.map((b) => ({
        id: b.id,
        label: `${b.task || b.client}, ${backupLook(b).word.toLowerCase()}`,
        note: distinguishingNote(b, dateTime(b.created_at), b.client, b.id),
        icon: IconBackups,
        go: () => void navigate({ to: '/backups/$id', params: { id: b.id } }),
      })),
    },
    {
      title: 'Users',
      hits: found.users.map((u) => ({
        id: u.id,
        label: u.name,
        note: distinguishingNote(u, u.full_name || u.id),
        icon: IconUser,
        go: () => void navigate({ to: '/users', search: { user: refOf(u) } }),
      })),
    },
  ]
  return { objects, searching }
}

const listId = 'palette-hits'

function hitElements(): HTMLElement[] {
  return [...document.querySelectorAll<HTMLElement>(`#${listId} [data-action]`)]
}

/**
 * Selects the first hit whenever the hits change, unless the user has chosen another one. The library
 * does so only while typing.
 */
function SelectFirst({ hits }: { hits: string }) {
  useLayoutEffect(() => {
    const elements = hitElements()
    const chosen = store.getState().selected > 0 ? elements.findIndex((hit) => hit.dataset.selected) : -1
    const selected = Math.max(chosen, 0)

    for (const hit of elements) hit.removeAttribute('data-selected')
    elements[selected]?.setAttribute('data-selected', 'true')
    store.updateState((state) => ({ ...state, selected }))
  }, [hits])

  return null
}

/** Returns a key handler that postpones Enter while the first hit may still change. */
function usePostponedEnter(undecided: boolean, opened: boolean) {
  const [pressed, setPressed] = useState(false)

  useEffect(() => {
    if (!pressed || (undecided && opened)) return

    setPressed(false)
    if (opened) hitElements()[0]?.click()
  }, [pressed, undecided, opened])

  return (event: KeyboardEvent) => {
    const early = event.key === 'Enter' && undecided && store.getState().selected <= 0
    setPressed(early)
    if (early) event.stopPropagation()
  }
}

/** The global search, opened with Ctrl K. */
export function Palette() {
  const [typed, setTyped] = useState('')
  const { opened } = useSpotlight(store)
  useEscape(opened, palette.close)

  const text = typed.trim()
  const { named, related } = usePagesAndCommands(text)
  const { objects, searching } = useObjects(text)
  const groups = [...named, ...objects, related, useFileSearch(text), useManual(text)].filter(
    ({ hits }) => hits.length > 0,
  )
  const onKey = usePostponedEnter(searching && named.every(({ hits }) => hits.length === 0), opened)

  return (
    <Spotlight.Root
      store={store}
      query={typed}
      onQueryChange={setTyped}
      shortcut="mod + K"
      closeOnEscape={false}
      scrollable
      maxHeight={560}
      size={600}
      centered={false}
      yOffset={80}
      attributes={{ content: { 'aria-label': 'Search' } }}
      classNames={{ content: 'palette' }}
    >
      <Spotlight.Search
        placeholder="Search or go to…"
        aria-label="Search"
        onKeyDownCapture={onKey}
        leftSection={<IconSearch size={18} />}
      />
      <Spotlight.ActionsList id={listId} aria-label="Results">
        {groups.map((group) => (
          <Spotlight.ActionsGroup key={group.title} label={group.title}>
            {group.hits.map((hit) => (
              <Spotlight.Action key={hit.id} onClick={hit.go}>
                <span className="hit">
                  <hit.icon size={18} stroke={1.6} aria-hidden="true" />
                  <span>
                    <Highlight component="span" className="hit-label" highlight={text}>
                      {hit.label}
                    </Highlight>
                    <span className="hit-note">{hit.note}</span>
                  </span>
                </span>
              </Spotlight.Action>
            ))}
          </Spotlight.ActionsGroup>
        ))}
        {groups.length === 0 && <Spotlight.Empty>No results for “{text}”</Spotlight.Empty>}
      </Spotlight.ActionsList>
      <SelectFirst hits={groups.flatMap(({ hits }) => hits.map(({ id }) => id)).join()} />
    </Spotlight.Root>
  )
}
