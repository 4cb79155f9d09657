import { MantineProvider } from '@mantine/core'
import { QueryClient, QueryClientProvider } from '@tanstack/react-query'
import { createMemoryHistory, createRootRoute, createRoute, createRouter, RouterProvider } from '@tanstack/react-router'
import { render, screen } from '@testing-library/react'
import type { ReactNode } from 'react'
import { vi } from 'vitest'
import { formatQuery, parseQuery } from '../src/components/page/search'

/** Responses of the API by method and path, such as "GET /v1/users". A function returns the next one. */
export type Answers = Record<string, unknown>

/** One request to the API. */
interface Asked {
  what: string
  query: URLSearchParams
  body: unknown
  headers: Headers
}

const page = (items: unknown[]) => ({ items, total: items.length })
const stats = { users: 1, clients: 1, tasks: 1, nodes: { by_role: {} }, backups: { running: 0, by_status: {} } }
export const noImpact = {
  clients: [],
  only_copies: [],
  without_runner: [],
  servers: [],
  waiting: [],
  backups: [],
  jobs: [],
}
const admin = {
  'GET /v1/stats': stats,
  'GET /v1/me': { user: { name: 'admin' }, groups: ['night'], rights: ['*'] },
  'GET /v1/cluster': { leader: 'm1', members: [] },
}
const servers = page([
  {
    id: 'n9',
    name: 'sesam-1',
    roles: ['sesam-server'],
    cluster_mode: 'standalone',
    server: { carrier: 'm1', error: '' },
  },
])

/** Opens a page at a URL as a user with all rights, in a grid with one SEP sesam server. */
export async function openPage(path: string, Page: () => ReactNode, url: string, answers: Answers) {
  const asked: Asked[] = []
  const all: Answers = { ...admin, 'GET /v1/nodes': servers, 'GET /v1/nodes/n9/impact': noImpact, ...answers }
  vi.stubGlobal('fetch', async (input: Request | string) => {
    const request = new Request(input)
    const { pathname, searchParams } = new URL(request.url)
    const what = `${request.method} ${decodeURIComponent(pathname)}`
    asked.push({ what, query: searchParams, body: request.body && (await request.json()), headers: request.headers })

    const given = all[what] ?? page([])
    const answer: unknown = typeof given === 'function' ? await given() : given
    return answer instanceof Response ? answer : Response.json(answer)
  })
  const root = createRootRoute()
  const route = createRoute({ getParentRoute: () => root, path, component: Page })
  const others = createRoute({ getParentRoute: () => root, path: '$', component: () => <p>elsewhere</p> })
  const router = createRouter({
    routeTree: root.addChildren([route, others]),
    history: createMemoryHistory({ initialEntries: [url] }),
    parseSearch: parseQuery,
    stringifySearch: formatQuery,
  })
  render(
    <MantineProvider env="test">
      <QueryClientProvider client={new QueryClient({ defaultOptions: { queries: { retry: false } } })}>
        <RouterProvider router={router as never} />
      </QueryClientProvider>
    </MantineProvider>,
  )
  return { asked, search: () => router.state.location.searchStr, path: () => router.state.location.pathname }
}

/** Returns the labels of all buttons in an element. */
export function verbs(within: Element = document.body): string[] {
  return [...within.querySelectorAll('button')].map(
    (button) => button.getAttribute('aria-label') ?? button.textContent ?? '',
  )
}

export const drawer = () => screen.findByRole('dialog')
