import { useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { useRight } from '../../api/session'

export type Verb = 'link' | 'local' | 'take'

/** The objects that a decision applies to. Origins are servers, "*" for all of them, or "cluster". */
export interface Scope {
  names: string[]
  origins: string[]
}

/** A decision that waits for its confirmation. The user chooses one of the scopes. */
export interface Decision {
  kind: string
  verb: Verb
  scopes: Scope[]
  /** The reason why the conflict waits, if the decision is about one. */
  held?: string
}

/** Returns the label of a decision's button, and its explanation. */
export function decisionText({ kind, verb, held }: Omit<Decision, 'scopes'>): { label: string; effect: string } {
  if (verb === 'take')
    return { label: 'Use version', effect: 'The chosen version is kept. This links no users or groups.' }
  if (held === 'unseen')
    return { label: 'Mark as ended', effect: 'Confirm this only after you have disabled the account on the server.' }

  const ofUser = {
    link: 'The account and the user of its name are one person. It keeps its groups and its password.',
    local: 'The account and the user of its name are two people. Disabling the user doesn’t end the account.',
  }
  const ofOthers = {
    link: 'Both are the same object, and the cluster keeps it in sync from now on.',
    local: 'The server keeps its own object, and doesn’t get the cluster’s.',
  }
  return { label: verb === 'link' ? 'Link' : 'Keep separate', effect: (kind === 'user' ? ofUser : ofOthers)[verb] }
}

/** Loads the conflicts while they are needed. */
export function useConflicts(needed: boolean) {
  return useQuery({
    queryKey: [...keys.all('sync'), 'conflicts'],
    queryFn: () => unwrap(api.GET('/v1/sync/conflicts')),
    refetchInterval: 5000,
    enabled: useRight('users:read') && needed,
  })
}
