import { Button } from '@mantine/core'
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { api, unwrap } from '../../api/client'
import { keys } from '../../api/queries'
import { logout, useMe, useRight } from '../../api/session'
import { Action } from '../../components/page/Action'
import { Ago } from '../../components/page/Ago'
import { Page } from '../../components/page/Page'
import { Factors } from './Factors'
import '../auth/login.css'

/** The user's second factors, and the sessions that the user may see. */
export function AccountPage() {
  return (
    <Page title="Logins" note="Your second factors, and who is logged in">
      <div className="account">
        <Factors />
        <Sessions />
      </div>
    </Page>
  )
}

/** The only page for a user whose group requires a second factor that they lack. */
export function EnrolPage() {
  const queries = useQueryClient()
  const navigate = useNavigate()
  const leave = (to: '/' | '/login') => {
    queries.removeQueries()
    void navigate({ to })
  }

  return (
    <main className="login">
      <div className="login-card card">
        <h1>Your group requires a second factor</h1>
        <Factors onReady={() => leave('/')} />
        <Button variant="subtle" onClick={() => void logout(queries).finally(() => leave('/login'))}>
          Log out
        </Button>
      </div>
    </main>
  )
}

const methods: Record<string, string> = { password: 'Password', oidc: 'Provider', browser: 'Command line' }

function Sessions() {
  const me = useMe().user.name
  const mayEndAll = useRight('users:write')
  const query = { limit: 1000 }
  const { data } = useQuery({
    queryKey: keys.top('sessions', query),
    queryFn: () => unwrap(api.GET('/v1/sessions', { params: { query } })),
    refetchInterval: 30_000,
  })
  const end = (session: string) => unwrap(api.DELETE('/v1/sessions/{session}', { params: { path: { session } } }))

  return (
    <section className="card card-pad dialog" aria-label="Sessions">
      <h2>Sessions</h2>
      {data?.items.map((session) => (
        <div key={session.id} className="account-row">
          <span>
            {session.user} {session.current && <b>(this session) </b>}
            <span className="cell-muted">
              {methods[session.method]}
              {session.from && ` from ${session.from}`}, used <Ago at={session.seen_at} />
            </span>
          </span>
          {(mayEndAll || session.user === me) && (
            <Action variant="subtle" color="danger" size="compact-xs" send={() => end(session.id)}>
              {session.current ? 'Log out' : 'End'}
            </Action>
          )}
        </div>
      ))}
    </section>
  )
}
