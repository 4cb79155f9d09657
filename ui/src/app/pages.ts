import type { Icon } from '@tabler/icons-react'
import type { Stats } from '../api/types'
import {
  IconAlerts,
  IconApprovals,
  IconAudit,
  IconBackups,
  IconBuckets,
  IconCertificates,
  IconClients,
  IconDrills,
  IconFind,
  IconGroups,
  IconManager,
  IconNodes,
  IconNotifications,
  IconOverview,
  IconProtection,
  IconRepositories,
  IconRestores,
  IconSchedules,
  IconSettings,
  IconSync,
  IconTasks,
  IconTokens,
  IconUsers,
} from '../components/icons'
import { newObject, noTaskSelected } from '../components/page/search'

/** A page, as the navigation and the search offer it. */
interface Entry {
  section: string
  to: string
  title: string
  icon: Icon
  /** The right that the page needs to show anything. Pages without one are for everybody. */
  right?: string
  note: string
  /** Other words for the page, so that people find it without knowing our names for things. */
  words?: string
  /** The number beside the title. */
  count?: (stats: Stats) => number
}

const entries = [
  {
    section: 'Grid',
    to: '/',
    title: 'Overview',
    icon: IconOverview,
    right: 'cluster:read',
    note: 'Status of the whole grid',
    words: 'home start dashboard status',
  },
  {
    section: 'Grid',
    to: '/protection',
    title: 'Protection',
    icon: IconProtection,
    right: 'backups:read',
    note: 'How well each client is protected',
    words: 'safe coverage overdue rpo missing',
  },
  {
    section: 'Grid',
    to: '/nodes',
    title: 'Nodes',
    icon: IconNodes,
    right: 'nodes:read',
    note: 'Managers, storages and SEP sesam servers',
    words: 'machines servers hosts agents managers storages',
    count: (s) => s.nodes.total,
  },
  {
    section: 'Grid',
    to: '/backups',
    title: 'Backups',
    icon: IconBackups,
    right: 'backups:read',
    note: 'Running, completed and failed backups',
    words: 'runs snapshots history',
    count: (s) => s.backups.total,
  },
  {
    section: 'Grid',
    to: '/tasks',
    title: 'Tasks',
    icon: IconTasks,
    right: 'data:read',
    note: 'What to back up, when and for how long',
    words: 'jobs plans policies retention',
    count: (s) => s.tasks,
  },
  {
    section: 'Grid',
    to: '/schedules',
    title: 'Schedules',
    icon: IconSchedules,
    right: 'data:read',
    note: 'When tasks run automatically',
    words: 'times calendar cron timetable',
  },
  {
    section: 'Grid',
    to: '/clients',
    title: 'Clients',
    icon: IconClients,
    right: 'data:read',
    note: 'Protected machines and data sources',
    words: 'machines servers hosts computers',
    count: (s) => s.clients,
  },
  {
    section: 'Grid',
    to: '/repositories',
    title: 'Repositories',
    icon: IconRepositories,
    right: 'data:read',
    note: 'Stored data and its copies',
    words: 'storage space quota datastores',
  },
  {
    section: 'Grid',
    to: '/buckets',
    title: 'Buckets',
    icon: IconBuckets,
    right: 'nodes:read',
    note: 'Object storage with its locks and costs',
    words: 's3 cloud immutable worm prices bill traffic',
  },
  {
    section: 'Restore',
    to: '/find',
    title: 'Find a file',
    icon: IconFind,
    right: 'backups:restore',
    note: 'Search all backups',
    words: 'restore recover search deleted lost files',
  },
  {
    section: 'Restore',
    to: '/restores',
    title: 'Restores',
    icon: IconRestores,
    right: 'backups:read',
    note: 'Running and completed restores',
    words: 'recover recovery',
  },
  {
    section: 'Restore',
    to: '/drills',
    title: 'Restore drills',
    icon: IconDrills,
    right: 'backups:read',
    note: 'Tests of restores, with signed reports',
    words: 'tests verify verifications',
  },
  {
    section: 'Access',
    to: '/users',
    title: 'Users',
    icon: IconUsers,
    right: 'users:read',
    note: 'Accounts that can log in',
    words: 'people accounts logins',
    count: (s) => s.users,
  },
  {
    section: 'Access',
    to: '/groups',
    title: 'Groups & rights',
    icon: IconGroups,
    right: 'groups:read',
    note: 'What the members of each group can do',
    words: 'roles permissions access',
  },
  {
    section: 'Access',
    to: '/approvals',
    title: 'Approvals',
    icon: IconApprovals,
    right: 'data:read',
    note: 'Changes that need a second person',
    words: 'requests grant deny confirm',
  },
  {
    section: 'Access',
    to: '/sync',
    title: 'Sync',
    icon: IconSync,
    right: 'nodes:read',
    note: 'Sync status of SEP sesam servers',
    words: 'synchronisation sep sesam conflicts drift',
  },
  {
    section: 'Access',
    to: '/tokens',
    title: 'Tokens',
    icon: IconTokens,
    right: 'tokens:read',
    note: 'Join tokens and API tokens',
    words: 'api keys join enroll',
  },
  {
    section: 'Operate',
    to: '/alerts',
    title: 'Alerts',
    icon: IconAlerts,
    note: 'Current problems',
    words: 'problems errors warnings',
  },
  {
    section: 'Operate',
    to: '/notifications',
    title: 'Notifications',
    icon: IconNotifications,
    right: 'cluster:read',
    note: 'Messages about alerts',
    words: 'mail email e-mail webhooks chat receivers report silence',
  },
  {
    section: 'Operate',
    to: '/cluster',
    title: 'Cluster',
    icon: IconManager,
    right: 'cluster:read',
    note: 'Managers, leader and recovery',
    words: 'managers leader recovery',
  },
  {
    section: 'Operate',
    to: '/certificates',
    title: 'Certificates',
    icon: IconCertificates,
    right: 'certificates:read',
    note: 'Node and HTTPS certificates',
    words: 'tls https ssl ca',
  },
  {
    section: 'Operate',
    to: '/audit',
    title: 'Audit trail',
    icon: IconAudit,
    right: 'events:read',
    note: 'Who did what, and when',
    words: 'log history events who',
  },
  {
    section: 'Operate',
    to: '/settings',
    title: 'Settings',
    icon: IconSettings,
    note: 'Cluster settings and your password',
    words: 'password account profile passphrase recovery kit maintenance',
  },
] as const satisfies readonly Entry[]

/** The pages in the order of the navigation. */
export const pages: readonly (Entry & Pick<(typeof entries)[number], 'to'>)[] = entries

/** A command in the global search. It opens a page with the matching form. */
interface Command {
  label: string
  note: string
  words: string
  right: string
  to: '/backups' | '/tasks' | '/schedules' | '/clients' | '/users' | '/groups' | '/nodes' | '/tokens' | '/certificates'
  search: Record<string, string>
}

export const commands: Command[] = [
  {
    label: 'Run backup',
    note: 'Run a task now',
    words: 'start',
    right: 'backups:run',
    to: '/backups',
    search: { run: noTaskSelected },
  },
  {
    label: 'Create task',
    note: 'Define what to back up',
    words: 'new add job protect',
    right: 'data:write',
    to: '/tasks',
    search: { edit: newObject },
  },
  {
    label: 'Create schedule',
    note: 'Define when tasks run',
    words: 'new add',
    right: 'data:write',
    to: '/schedules',
    search: { edit: newObject },
  },
  {
    label: 'Add machine',
    note: 'Let a machine back itself up',
    words: 'new create enroll agent client host server',
    right: 'tokens:write',
    to: '/clients',
    search: { machine: newObject },
  },
  {
    label: 'Create client',
    note: 'Add a machine to protect',
    words: 'new add machine host server',
    right: 'data:write',
    to: '/clients',
    search: { edit: newObject },
  },
  {
    label: 'Create user',
    note: 'Add an account',
    words: 'new add person login',
    right: 'users:write',
    to: '/users',
    search: { edit: newObject },
  },
  {
    label: 'Create group',
    note: 'Define rights',
    words: 'new add role',
    right: 'groups:write',
    to: '/groups',
    search: { edit: newObject },
  },
  {
    label: 'Add node',
    note: 'Add a backup manager, a storage or a manager',
    words: 'new create join enroll machine',
    right: 'tokens:write',
    to: '/nodes',
    search: { add: 'node' },
  },
  {
    label: 'Add SEP sesam server',
    note: 'Connect a server to this grid',
    words: 'new create',
    right: 'nodes:write',
    to: '/nodes',
    search: { add: 'server' },
  },
  {
    label: 'Create API token',
    note: 'Let a program act for a user',
    words: 'new add key',
    right: 'tokens:write',
    to: '/tokens',
    search: { kind: 'api', edit: newObject },
  },
  {
    label: 'Add HTTPS certificate',
    note: 'For a manager or a SEP sesam server',
    words: 'new create issue import tls ssl',
    right: 'certificates:write',
    to: '/certificates',
    search: { edit: newObject },
  },
]

/** Whether the label contains the text, or each typed word begins a word of the label or one of the other words. */
export function matches(text: string, label: string, words = ''): boolean {
  const typed = text.toLowerCase()
  const known = `${label} ${words}`.toLowerCase().split(/\s+/)
  return (
    label.toLowerCase().includes(typed) ||
    typed.split(/\s+/).every((word) => known.some((other) => other.startsWith(word)))
  )
}
