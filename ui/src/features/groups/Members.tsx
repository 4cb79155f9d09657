import { useQuery } from '@tanstack/react-query'
import { api, unwrap } from '../../api/client'
import { allPages } from '../../api/list'
import { useMe } from '../../api/session'
import { type Group } from '../../api/types'
import { ObjectList } from '../../components/dialog/ObjectList'
import { plural } from '../../text/format'

/** Names the members of a group, and warns the user who is one of them. */
export function Members({ group }: { group: Group }) {
  const { groups } = useMe()
  const filter = { group: [group.id], sort: 'name' }
  const { data: users } = useQuery({
    queryKey: ['users', 'all', filter],
    queryFn: () => allPages((page) => unwrap(api.GET('/v1/users', { params: { query: { ...filter, ...page } } }))),
  })

  return (
    <>
      {users?.length ? <ObjectList objects={users} /> : <p>It has {plural(group.members, 'member')}.</p>}
      {groups.includes(group.name) && <p className="cell-warn">You are a member, and may not be able to undo this.</p>}
    </>
  )
}
