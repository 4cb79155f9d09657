import { newObject, noTaskSelected } from '../components/page/search'

/** A command in the global search. It opens a page with the matching form. */
interface Command {
  label: string
  note: string
  words: string
  right: string
  to:
    | '/backups'
    | '/tasks'
    | '/schedules'
    | '/clients'
    | '/users'
    | '/groups'
    | '/nodes'
    | '/servers'
    | '/tokens'
    | '/certificates'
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
    words: 'new create join enroll machine disk usb storage manager',
    right: 'tokens:write',
    to: '/nodes',
    search: { add: 'node' },
  },
  {
    label: 'Add SEP sesam server',
    note: 'Connect a server to this grid',
    words: 'new create',
    right: 'nodes:write',
    to: '/servers',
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
