import { Button, PasswordInput, TextInput } from '@mantine/core'
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useRouter, useSearch } from '@tanstack/react-router'
import { type FormEvent, useEffect, useState } from 'react'
import { publicPath } from '../../api/base'
import { api, connection, unwrap } from '../../api/client'
import { asProblem, type Problem } from '../../api/problem'
import { meQuery, useResponder } from '../../api/session'
import { startPage } from '../../app/access'
import { Logo } from '../../app/Logo'
import { useNow } from '../../components/hooks'
import { IconError } from '../../components/icons'
import { duration } from '../../text/format'
import { safeNext } from './next'
import { SecondStep } from './SecondStep'
import './login.css'

function loginError(problem: Problem): string {
  switch (problem.status) {
    case 401:
    case 422:
      return 'Wrong name or password.'
    case 429:
      return 'Too many failed attempts.'
    default:
      return problem.message
  }
}

/** Whether the page was loaded without TLS. Browsers then keep no session. */
const unencrypted = window.isSecureContext === false

export function LoginPage() {
  const { next } = useSearch({ strict: false }) as { next?: string }
  const router = useRouter()
  const queries = useQueryClient()
  const [name, setName] = useState('')
  const [password, setPassword] = useState('')
  const [busy, setBusy] = useState(false)
  const [problem, setProblem] = useState<Problem>()
  const [lockedUntil, setLockedUntil] = useState(0)
  const lockRemainingMs = Math.max(0, lockedUntil - useNow())
  useEffect(() => {
    document.title = 'Log in · Backup Cluster Manager'
  }, [])

  const enter = async () => {
    queries.removeQueries()
    connection.firstIndex = ''
    router.history.replace(
      publicPath(next ? safeNext(next) : startPage((await queries.ensureQueryData(meQuery)).rights)),
    )
  }

  const submit = async (event: FormEvent) => {
    event.preventDefault()
    if (busy || lockRemainingMs > 0) return
    setBusy(true)
    setProblem(undefined)
    try {
      await unwrap(api.POST('/v1/login', { body: { name: name.trim(), password } }))
      await enter()
    } catch (thrown) {
      const failed = asProblem(thrown)
      setProblem(failed)
      if (failed.retryAfter) setLockedUntil(Date.now() + failed.retryAfter * 1000)
      setPassword('')
    } finally {
      setBusy(false)
    }
  }

  if (problem?.secondFactor)
    return (
      <main className="login">
        <SecondStep challenge={problem.secondFactor} onDone={enter} onBack={() => setProblem(undefined)} />
      </main>
    )

  return (
    <main className="login">
      <form className="login-card card" onSubmit={submit} aria-label="Log in">
        <h1>
          <Logo size={32} />
          Backup Cluster Manager
        </h1>
        <TextInput
          label="Name"
          name="username"
          size="sm"
          autoComplete="username"
          autoCapitalize="none"
          spellCheck={false}
          value={name}
          onChange={(e) => setName(e.currentTarget.value)}
          required
          withAsterisk={false}
          autoFocus
        />
        <PasswordInput
          label="Password"
          name="password"
          size="sm"
          autoComplete="current-password"
          value={password}
          onChange={(e) => setPassword(e.currentTarget.value)}
          required
          withAsterisk={false}
          visibilityToggleButtonProps={{ 'aria-label': 'Show password' }}
        />
        {unencrypted && (
          <p className="login-problem" role="alert">
            <IconError size={17} aria-hidden="true" />
            <span>
              You can log in only over an encrypted connection.{' '}
              <a href={window.location.href.replace(/^http:/, 'https:')}>Open this page with https</a>
            </span>
          </p>
        )}
        {problem && (
          <p className="login-problem" role="alert">
            <IconError size={17} aria-hidden="true" />
            {loginError(problem)}
            {lockRemainingMs > 0 && ` Try again in ${duration(lockRemainingMs)}.`}
          </p>
        )}
        <Button type="submit" size="sm" loading={busy} disabled={lockRemainingMs > 0 || unencrypted}>
          Log in
        </Button>
        <Providers next={safeNext(next)} />
        <ServedBy />
      </form>
    </main>
  )
}

/** Links to the providers of OpenID Connect. A form could not leave this site. */
function Providers({ next }: { next: string }) {
  const { data } = useQuery({
    queryKey: ['login-methods'],
    queryFn: () => unwrap(api.GET('/v1/login/methods')),
    retry: false,
  })
  return data?.providers.map((name) => (
    <Button
      key={name}
      component="a"
      variant="default"
      size="sm"
      href={publicPath(`/v1/login/oidc/${encodeURIComponent(name)}?${new URLSearchParams({ next: publicPath(next) })}`)}
    >
      Continue with {name}
    </Button>
  ))
}

/** Shows which manager serves this page and which one is the leader, from the headers of its responses. */
function ServedBy() {
  const alive = useQuery({ queryKey: ['alive'], queryFn: ping, retry: false, refetchInterval: 5000 })
  const { by, leader } = useResponder()
  if (alive.isError) return <p className="login-note">This manager is not responding.</p>
  if (!by) return <p className="login-note">&nbsp;</p>
  return (
    <p className="login-note">
      Connected to {by}. {leader ? `Leader: ${leader}.` : 'The managers have no leader.'}
    </p>
  )
}

async function ping(): Promise<boolean> {
  const response = await fetch(publicPath('/livez'))
  connection.update(response.headers)
  return response.ok
}
