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
  IconReport,
  IconRepositories,
  IconRestores,
  IconSchedules,
  IconSesam,
  IconSettings,
  IconSync,
  IconTasks,
  IconTokens,
  IconUsers,
} from '../components/icons'

/** A page, as the navigation and the search offer it. */
interface Entry {
  /** Where the navigation lists the page. */
  section?: string
  /** The page whose entry in the navigation this one shares, as a tab. */
  within?: string
  to: string
  /** The page of the manual about it, perhaps with a section. */
  manual: string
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
    section: 'Daily',
    to: '/',
    manual: 'daily',
    title: 'Overview',
    icon: IconOverview,
    right: 'cluster:read',
    note: 'Status of the whole grid',
    words: 'home start dashboard status',
  },
  {
    section: 'Daily',
    to: '/alerts',
    manual: 'alerts',
    title: 'Alerts',
    icon: IconAlerts,
    note: 'Current problems',
    words: 'problems errors warnings',
  },
  {
    within: '/alerts',
    to: '/notifications',
    manual: 'notifications',
    title: 'Notifications',
    icon: IconNotifications,
    right: 'cluster:read',
    note: 'Messages about alerts',
    words: 'mail email e-mail webhooks chat receivers report silence',
  },
  {
    section: 'Daily',
    to: '/clients',
    manual: 'operations#check-the-grid',
    title: 'Clients',
    icon: IconClients,
    right: 'data:read',
    note: 'Machines and how well they are protected',
    words: 'machines servers hosts computers protection safe coverage overdue rpo missing',
    count: (s) => s.clients,
  },
  {
    section: 'Daily',
    to: '/tasks',
    manual: 'backups#tasks',
    title: 'Tasks',
    icon: IconTasks,
    right: 'data:read',
    note: 'What to back up, when and for how long',
    words: 'jobs plans policies retention',
    count: (s) => s.tasks,
  },
  {
    within: '/tasks',
    to: '/schedules',
    manual: 'backups#schedules',
    title: 'Schedules',
    icon: IconSchedules,
    right: 'data:read',
    note: 'When tasks run automatically',
    words: 'times calendar cron timetable',
  },
  {
    section: 'Daily',
    to: '/backups',
    manual: 'backups',
    title: 'Backups',
    icon: IconBackups,
    right: 'backups:read',
    note: 'Running, completed and failed backups',
    words: 'runs snapshots history',
    count: (s) => s.backups.total,
  },
  {
    section: 'Daily',
    to: '/report',
    manual: 'daily#the-report-of-a-month',
    title: 'Report',
    icon: IconReport,
    right: 'backups:read',
    note: 'The backups of a month, for auditors',
    words: 'proof monthly compliance print csv missed',
  },
  {
    within: '/report',
    to: '/audit',
    manual: 'security#audit-trail',
    title: 'Audit trail',
    icon: IconAudit,
    right: 'events:read',
    note: 'Who did what, and when',
    words: 'log history events who',
  },
  {
    section: 'Restore',
    to: '/find',
    manual: 'restores',
    title: 'Find a file',
    icon: IconFind,
    right: 'backups:restore',
    note: 'Search all backups',
    words: 'restore recover search deleted lost files',
  },
  {
    section: 'Restore',
    to: '/restores',
    manual: 'restores',
    title: 'Restores',
    icon: IconRestores,
    right: 'backups:read',
    note: 'Running and completed restores',
    words: 'recover recovery',
  },
  {
    within: '/restores',
    to: '/drills',
    manual: 'drills#restore-drills',
    title: 'Restore drills',
    icon: IconDrills,
    right: 'backups:read',
    note: 'Tests of restores, with signed reports',
    words: 'tests',
  },
  {
    within: '/restores',
    to: '/verifications',
    manual: 'drills',
    title: 'Verifications',
    icon: IconDrills,
    right: 'backups:read',
    note: 'Checks of the stored data',
    words: 'verify',
  },
  {
    section: 'Grid',
    to: '/nodes',
    manual: 'operations',
    title: 'Nodes',
    icon: IconNodes,
    right: 'nodes:read',
    note: 'Managers, storages and SEP sesam servers',
    words: 'machines servers hosts agents managers storages',
    count: (s) => s.nodes.total,
  },
  {
    within: '/nodes',
    to: '/cluster',
    manual: 'recovery',
    title: 'Cluster',
    icon: IconManager,
    right: 'cluster:read',
    note: 'Managers, leader and recovery',
    words: 'managers leader recovery',
  },
  {
    within: '/nodes',
    to: '/certificates',
    manual: 'security#the-certificate-authority',
    title: 'Certificates',
    icon: IconCertificates,
    right: 'certificates:read',
    note: 'Node and HTTPS certificates',
    words: 'tls https ssl ca',
  },
  {
    section: 'Grid',
    to: '/servers',
    manual: 'sesam',
    title: 'Servers',
    icon: IconSesam,
    right: 'nodes:read',
    note: 'SEP sesam servers with their clients and datastores',
    words: 'sep sesam branches managed standalone',
  },
  {
    within: '/servers',
    to: '/sync',
    manual: 'sesam',
    title: 'Sync',
    icon: IconSync,
    right: 'nodes:read',
    note: 'Sync status of SEP sesam servers',
    words: 'synchronisation sep sesam conflicts drift',
  },
  {
    section: 'Grid',
    to: '/repositories',
    manual: 'backups#storages-and-copies',
    title: 'Repositories',
    icon: IconRepositories,
    right: 'data:read',
    note: 'Stored data and its copies',
    words: 'storage space quota datastores',
  },
  {
    within: '/repositories',
    to: '/buckets',
    manual: 'buckets',
    title: 'Buckets',
    icon: IconBuckets,
    right: 'nodes:read',
    note: 'Object storage with its locks and costs',
    words: 's3 cloud immutable worm prices bill traffic',
  },
  {
    section: 'Grid',
    to: '/users',
    manual: 'users',
    title: 'Users',
    icon: IconUsers,
    right: 'users:read',
    note: 'Accounts that can log in',
    words: 'people accounts logins',
    count: (s) => s.users,
  },
  {
    within: '/users',
    to: '/groups',
    manual: 'users#groups',
    title: 'Groups & rights',
    icon: IconGroups,
    right: 'groups:read',
    note: 'What the members of each group can do',
    words: 'roles permissions access',
  },
  {
    within: '/users',
    to: '/providers',
    manual: 'logins',
    title: 'Providers',
    icon: IconGroups,
    right: 'users:read',
    note: 'Directories and other company logins',
    words: 'ldap active directory oidc openid sso entra leavers',
  },
  {
    section: 'Grid',
    to: '/approvals',
    manual: 'backups#approval-by-a-second-person',
    title: 'Approvals',
    icon: IconApprovals,
    right: 'data:read',
    note: 'Changes that need a second person',
    words: 'requests grant deny confirm',
  },
  {
    section: 'Grid',
    to: '/settings',
    manual: 'backups#maintenance',
    title: 'Settings',
    icon: IconSettings,
    note: 'Cluster settings and your password',
    words: 'password account profile passphrase recovery kit maintenance',
  },
  {
    within: '/settings',
    to: '/logins',
    manual: 'logins#second-factors',
    title: 'Logins',
    icon: IconUsers,
    note: 'Second factors and sessions',
    words: 'sessions totp passkeys 2fa mfa recovery codes',
  },
  {
    within: '/settings',
    to: '/tokens',
    manual: 'scripts#create-a-token',
    title: 'Tokens',
    icon: IconTokens,
    note: 'Join tokens and API tokens',
    words: 'api keys join enroll',
  },
] as const satisfies readonly Entry[]

/** The pages in the order of the navigation. */
export const pages: readonly (Entry & Pick<(typeof entries)[number], 'to'>)[] = entries

/** Whether the label contains the text, or each typed word begins a word of the label or one of the other words. */
export function matches(text: string, label: string, words = ''): boolean {
  const typed = text.toLowerCase()
  const known = `${label} ${words}`.toLowerCase().split(/\s+/)
  return (
    label.toLowerCase().includes(typed) ||
    typed.split(/\s+/).every((word) => known.some((other) => other.startsWith(word)))
  )
}
