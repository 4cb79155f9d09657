import type { ACL } from '../../api/types'

type Server = NonNullable<ACL['servers']>[number]

function sentence(label: string, names: string[]) {
  return names.length > 0 && ` ${label}: ${names.join(', ')}.`
}

/** Says who can use the object of an access list on each SEP sesam server. */
export function AccessOnServers({ servers = [] }: { servers?: Server[] }) {
  return servers.map((on) => (
    <p key={on.server}>
      <strong>On {on.server}.</strong>
      {on.not_written && ` The list is not written: ${on.not_written}.`}
      {sentence('Gain access', on.gain)}
      {sentence('Still see it', on.still_see)}
      {sentence('On the list, but need a group with a role there, such as BACKUP or RESTORE', on.without_role)}
      {sentence('On the list, but denied there', on.denied)}
    </p>
  ))
}

/** Names the servers' own entries, which stay when an access list is removed. */
export function KeptOnServers({ servers = [] }: { servers?: Server[] }) {
  return servers
    .filter((on) => on.kept.length > 0)
    .map((on) => <p key={on.server}>{sentence(`${on.server} keeps these entries`, on.kept)}</p>)
}
