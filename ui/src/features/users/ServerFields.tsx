import { Checkbox, Fieldset, MultiSelect } from '@mantine/core'
import { useServerNames } from '../../components/form/names'
import { useGroups } from './hooks'
import { type AccountDraft, accountOn, type ServersDraft } from './servers'

interface Props {
  values: ServersDraft
  onChange: (change: Partial<ServersDraft>) => void
}

/** Chooses the SEP sesam servers of a user, and the groups on each. */
export function ServerFields({ values, onChange }: Props) {
  const { all_servers: all, accounts } = values
  const known = useGroups().map(({ name }) => name)
  const change = (server: string, to: Partial<AccountDraft>) =>
    onChange({ accounts: accounts.map((one) => (one.server === server ? { ...one, ...to } : one)) })

  return (
    <>
      <Checkbox
        label="An account on all managed servers, also later ones"
        mt={4}
        checked={all}
        onChange={() => onChange({ all_servers: !all })}
      />
      <MultiSelect
        label={all ? 'Servers with other settings' : 'Servers'}
        description={
          all
            ? 'On the other servers, the account has the user’s groups and status.'
            : 'The user’s linked accounts on other servers are disabled.'
        }
        data={useServerNames()}
        value={accounts.map(({ server }) => server)}
        onChange={(servers) => onChange({ accounts: servers.map((server) => accountOn(values, server)) })}
        searchable
        hidePickedOptions
      />
      {accounts.map(({ server, follow, groups, enabled }) => (
        <Fieldset key={server} legend={server} className="dialog" p="sm" bg="none" bd="1px solid var(--line)">
          <Checkbox label="Enabled" checked={enabled} onChange={() => change(server, { enabled: !enabled })} />
          <Checkbox
            label="Same groups as the user"
            checked={follow}
            onChange={() => change(server, { follow: !follow })}
          />
          {!follow && (
            <MultiSelect
              label={`Groups on ${server}`}
              description="They give no rights in the grid."
              data={[...new Set([...known, ...groups])]}
              value={groups}
              onChange={(groups) => change(server, { groups })}
              searchable
              hidePickedOptions
            />
          )}
        </Fieldset>
      ))}
    </>
  )
}
