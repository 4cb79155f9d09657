import { ignoreSecondClick } from './components/change/secondClick'
import '@fontsource-variable/inter/wght.css'
import './app/mantine.css'
import './app/tokens.css'
import './app/base.css'
import './app/tables.css'
import './app/nonce'
import { localStorageColorSchemeManager, MantineProvider } from '@mantine/core'
import { QueryClientProvider } from '@tanstack/react-query'
import { RouterProvider } from '@tanstack/react-router'
import { StrictMode } from 'react'
import { createRoot } from 'react-dom/client'
import { connection } from './api/client'
import { bindLive, keys, newQueryClient } from './api/queries'
import { Messages } from './app/Messages'
import { styleNonce } from './app/nonce'
import { newRouter } from './app/router'
import { resolver, theme } from './app/theme'
import { notifyWarning } from './components/page/notify'

const queries = newQueryClient()
const router = newRouter(queries)
bindLive(queries)

// The session has ended: show the login page, then return to this page.
connection.onSessionEnd = () => {
  // There was no session: the router redirects to the login page.
  if (queries.getQueryData(keys.me) === undefined) return
  queries.removeQueries()
  void router.navigate({ to: '/login', search: { next: router.state.location.href }, replace: true })
}

connection.onRefusal = () => void queries.invalidateQueries({ queryKey: keys.me })
connection.onNotice = (text) => notifyWarning('Please note', [text])

// After an upgrade, an open tab may request files that no longer exist.
window.addEventListener('vite:preloadError', (event) => {
  const key = 'bcm-reloaded'
  if (Date.now() - Number(sessionStorage.getItem(key)) < 60_000) return // reloading did not help
  sessionStorage.setItem(key, String(Date.now()))
  event.preventDefault()
  window.location.reload()
})

window.addEventListener('click', ignoreSecondClick, { capture: true })

const scheme = localStorageColorSchemeManager({ key: 'bcm-color-scheme' })

createRoot(document.getElementById('root')!).render(
  <StrictMode>
    <MantineProvider
      theme={theme}
      cssVariablesResolver={resolver}
      colorSchemeManager={scheme}
      defaultColorScheme="auto"
      getStyleNonce={styleNonce}
    >
      <QueryClientProvider client={queries}>
        <Messages />
        <RouterProvider router={router} />
      </QueryClientProvider>
    </MantineProvider>
  </StrictMode>,
)
