import type { QueryClient } from '@tanstack/react-query'
import {
  createRootRouteWithContext,
  createRoute,
  createRouter,
  lazyRouteComponent,
  redirect,
} from '@tanstack/react-router'
import { base } from '../api/base'
import { keys } from '../api/queries'
import type { Me } from '../api/types'
import { formatQuery, parseQuery, type RawSearch, Search, textField } from '../components/page/search'
import { alertSearch } from '../features/alerts/search'
import { approvalSearch } from '../features/approvals/search'
import { auditSearch } from '../features/audit/search'
import { LoginPage } from '../features/auth/LoginPage'
import { backupSearch, browseSearch, findSearch } from '../features/backups/search'
import { bucketSearch } from '../features/buckets/search'
import { certificateSearch } from '../features/certificates/search'
import { clientSearch } from '../features/clients/search'
import { groupSearch } from '../features/groups/search'
import { jobSearch } from '../features/jobs/search'
import { nodeSearch, objectSearch, serverSearch } from '../features/nodes/search'
import { notificationSearch } from '../features/notifications/search'
import { reportSearch } from '../features/report/search'
import { repositorySearch } from '../features/repositories/search'
import { scheduleSearch } from '../features/schedules/search'
import { syncSearch } from '../features/sync/search'
import { taskSearch } from '../features/tasks/search'
import { tokenSearch } from '../features/tokens/search'
import { peopleSearch, userSearch } from '../features/users/search'
import { canOpen, startPage } from './access'
import { NotFound, RouteError } from './errorPages'
import { type Context, requireLogin } from './requireLogin'
import { Shell } from './Shell'

const root = createRootRouteWithContext<Context>()({ notFoundComponent: NotFound, errorComponent: RouteError })

const loginSearch = new Search({ next: textField() })

const login = createRoute({
  getParentRoute: () => root,
  path: '/login',
  validateSearch: (raw: RawSearch) => loginSearch.clean(raw),
  component: LoginPage,
})

const enrol = createRoute({
  getParentRoute: () => root,
  path: '/enrol',
  beforeLoad: async (route) => {
    if (!(await requireLogin(route)).must_enrol) throw redirect({ to: '/' })
  },
  component: lazyRouteComponent(() => import('../features/account/AccountPage'), 'EnrolPage'),
})

/** Parent of all pages that require a login. */
const authenticatedRoute = createRoute({
  getParentRoute: () => root,
  id: 'inside',
  component: Shell,
  beforeLoad: async (route) => {
    if ((await requireLogin(route)).must_enrol) throw redirect({ to: '/enrol' })
  },
})

const overview = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/',
  beforeLoad: ({ context }) => {
    const { rights } = context.queries.getQueryData<Me>(keys.me)!
    if (!canOpen('/', rights)) throw redirect({ to: startPage(rights) })
  },
  component: lazyRouteComponent(() => import('../features/overview/OverviewPage'), 'OverviewPage'),
})

/** An address of earlier versions. */
const protection = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/protection',
  validateSearch: (raw: RawSearch) => clientSearch.clean(raw),
  beforeLoad: ({ search }) => {
    throw redirect({ to: '/clients', search: { sort: 'status', ...search }, replace: true })
  },
})

const nodes = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/nodes',
  validateSearch: (raw: RawSearch) => nodeSearch.clean(raw),
  component: lazyRouteComponent(() => import('../features/nodes/NodesPage'), 'NodesPage'),
})

const servers = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/servers',
  validateSearch: (raw: RawSearch) => serverSearch.clean(raw),
  component: lazyRouteComponent(() => import('../features/nodes/ServersPage'), 'ServersPage'),
})

const server = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/servers/$name',
  component: lazyRouteComponent(() => import('../features/nodes/ServerPage'), 'ServerPage'),
})

const objects = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/nodes/$name/objects',
  validateSearch: (raw: RawSearch) => objectSearch.clean(raw),
  component: lazyRouteComponent(() => import('../features/nodes/ObjectsPage'), 'ObjectsPage'),
})

const people = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/people',
  validateSearch: (raw: RawSearch) => peopleSearch.clean(raw),
  component: lazyRouteComponent(() => import('../features/users/PeoplePage'), 'PeoplePage'),
})

const sync = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/sync',
  validateSearch: (raw: RawSearch) => syncSearch.clean(raw),
  component: lazyRouteComponent(() => import('../features/sync/SyncPage'), 'SyncPage'),
})

const backups = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/backups',
  validateSearch: (raw: RawSearch) => backupSearch.clean(raw),
  component: lazyRouteComponent(() => import('../features/backups/BackupsPage'), 'BackupsPage'),
})

const backup = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/backups/$id',
  component: lazyRouteComponent(() => import('../features/backups/BackupPage'), 'BackupPage'),
})

const browse = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/backups/$id/browse',
  validateSearch: (raw: RawSearch) => browseSearch.clean(raw),
  component: lazyRouteComponent(() => import('../features/backups/BrowsePage'), 'BrowsePage'),
})

const users = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/users',
  validateSearch: (raw: RawSearch) => userSearch.clean(raw),
  component: lazyRouteComponent(() => import('../features/users/UsersPage'), 'UsersPage'),
})

const approvals = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/approvals',
  validateSearch: (raw: RawSearch) => approvalSearch.clean(raw),
  component: lazyRouteComponent(() => import('../features/approvals/ApprovalsPage'), 'ApprovalsPage'),
})

const tasks = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/tasks',
  validateSearch: (raw: RawSearch) => taskSearch.clean(raw),
  component: lazyRouteComponent(() => import('../features/tasks/TasksPage'), 'TasksPage'),
})

const schedules = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/schedules',
  validateSearch: (raw: RawSearch) => scheduleSearch.clean(raw),
  component: lazyRouteComponent(() => import('../features/schedules/SchedulesPage'), 'SchedulesPage'),
})

const find = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/find',
  validateSearch: (raw: RawSearch) => findSearch.clean(raw),
  component: lazyRouteComponent(() => import('../features/backups/FindPage'), 'FindPage'),
})

const restores = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/restores',
  validateSearch: (raw: RawSearch) => jobSearch.clean(raw),
  component: lazyRouteComponent(() => import('../features/jobs/RestoresPage'), 'RestoresPage'),
})

const drills = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/drills',
  validateSearch: (raw: RawSearch) => jobSearch.clean(raw),
  component: lazyRouteComponent(() => import('../features/jobs/ChecksPage'), 'DrillsPage'),
})

const verifications = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/verifications',
  validateSearch: (raw: RawSearch) => jobSearch.clean(raw),
  component: lazyRouteComponent(() => import('../features/jobs/ChecksPage'), 'VerificationsPage'),
})

const clients = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/clients',
  validateSearch: (raw: RawSearch) => clientSearch.clean(raw),
  beforeLoad: ({ search }) => {
    const { client } = clientSearch.read(search)
    if (client) throw redirect({ to: '/clients/$client', params: { client }, replace: true })
  },
  component: lazyRouteComponent(() => import('../features/clients/ClientsPage'), 'ClientsPage'),
})

const client = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/clients/$client',
  component: lazyRouteComponent(() => import('../features/clients/ClientPage'), 'ClientPage'),
})

const repositories = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/repositories',
  validateSearch: (raw: RawSearch) => repositorySearch.clean(raw),
  component: lazyRouteComponent(() => import('../features/repositories/RepositoriesPage'), 'RepositoriesPage'),
})

const buckets = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/buckets',
  validateSearch: (raw: RawSearch) => bucketSearch.clean(raw),
  component: lazyRouteComponent(() => import('../features/buckets/BucketsPage'), 'BucketsPage'),
})

const groups = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/groups',
  validateSearch: (raw: RawSearch) => groupSearch.clean(raw),
  component: lazyRouteComponent(() => import('../features/groups/GroupsPage'), 'GroupsPage'),
})

const report = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/report',
  validateSearch: (raw: RawSearch) => reportSearch.clean(raw),
  component: lazyRouteComponent(() => import('../features/report/ReportPage'), 'ReportPage'),
})

const audit = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/audit',
  validateSearch: (raw: RawSearch) => auditSearch.clean(raw),
  component: lazyRouteComponent(() => import('../features/audit/AuditPage'), 'AuditPage'),
})

const certificates = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/certificates',
  validateSearch: (raw: RawSearch) => certificateSearch.clean(raw),
  component: lazyRouteComponent(() => import('../features/certificates/CertificatesPage'), 'CertificatesPage'),
})

const alerts = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/alerts',
  validateSearch: (raw: RawSearch) => alertSearch.clean(raw),
  component: lazyRouteComponent(() => import('../features/alerts/AlertsPage'), 'AlertsPage'),
})

const notifications = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/notifications',
  validateSearch: (raw: RawSearch) => notificationSearch.clean(raw),
  component: lazyRouteComponent(() => import('../features/notifications/NotificationsPage'), 'NotificationsPage'),
})

const tokens = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/tokens',
  validateSearch: (raw: RawSearch) => tokenSearch.clean(raw),
  component: lazyRouteComponent(() => import('../features/tokens/TokensPage'), 'TokensPage'),
})

const cluster = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/cluster',
  component: lazyRouteComponent(() => import('../features/cluster/ClusterPage'), 'ClusterPage'),
})

const settings = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/settings',
  component: lazyRouteComponent(() => import('../features/settings/SettingsPage'), 'SettingsPage'),
})

const account = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/logins',
  component: lazyRouteComponent(() => import('../features/account/AccountPage'), 'AccountPage'),
})

const providers = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/providers',
  component: lazyRouteComponent(() => import('../features/providers/ProvidersPage'), 'ProvidersPage'),
})

const commandLineSearch = new Search({ challenge: textField() })

const commandLine = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/command-line',
  validateSearch: (raw: RawSearch) => commandLineSearch.clean(raw),
  component: lazyRouteComponent(() => import('../features/auth/CommandLinePage'), 'CommandLinePage'),
})

const manual = createRoute({
  getParentRoute: () => authenticatedRoute,
  path: '/manual/$page',
  component: lazyRouteComponent(() => import('../features/manual/ManualPage'), 'ManualPage'),
})

const pages = [
  overview,
  protection,
  nodes,
  servers,
  server,
  objects,
  people,
  sync,
  backups,
  backup,
  browse,
  users,
  approvals,
  tasks,
  schedules,
  find,
  restores,
  drills,
  verifications,
  clients,
  client,
  repositories,
  buckets,
  groups,
  alerts,
  notifications,
  cluster,
  certificates,
  tokens,
  report,
  audit,
  settings,
  account,
  providers,
  commandLine,
  manual,
]

/** All other addresses. The page keeps the navigation, so that it is no dead end. */
const notFoundRoute = createRoute({ getParentRoute: () => authenticatedRoute, path: '$', component: NotFound })

const tree = root.addChildren([login, enrol, authenticatedRoute.addChildren([...pages, notFoundRoute])])

export function newRouter(queries: QueryClient) {
  return createRouter({
    routeTree: tree,
    basepath: base || '/',
    context: { queries },
    parseSearch: parseQuery,
    stringifySearch: formatQuery,
    defaultPreload: 'intent',
    defaultPendingMs: 300,
    defaultNotFoundComponent: NotFound,
    defaultErrorComponent: RouteError,
    scrollRestoration: false,
  })
}

declare module '@tanstack/react-router' {
  interface Register {
    router: ReturnType<typeof newRouter>
  }
}
