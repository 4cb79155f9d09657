import { Drawer } from '@mantine/core'
import { useDisclosure } from '@mantine/hooks'
import { Outlet, useNavigate } from '@tanstack/react-router'
import { type ReactNode, useEffect } from 'react'
import { connection } from '../api/client'
import { live, topicsFor } from '../api/live'
import { useChangingRights, useMe } from '../api/session'
import { Modal } from '../components/dialog/Dialog'
import { useEscape } from '../components/dialog/useEscape'
import { Banner, OutageContext, useOutage } from '../components/page/Banner'
import { Missing } from '../components/page/Missing'
import { Page } from '../components/page/Page'
import { searchFieldId, shortcuts, useShortcuts } from '../components/page/shortcuts'
import { canOpen, usePagePath } from './access'
import { PageTabs } from './PageTabs'
import { Palette, palette } from './Palette'
import { pages } from './pages'
import { Rail } from './Rail'
import { TopBar } from './TopBar'
import './shell.css'

/** Renders the current page, or names the right that the user lacks for it. */
function PageIfAllowed() {
  const { rights } = useMe()
  const path = usePagePath()
  if (path === '/' || canOpen(path, rights)) return <Outlet />
  const { title, right } = pages.find(({ to }) => to === path)!
  return (
    <Page title={title}>
      <Missing title="You can’t open this page">
        You need the right {right}. Ask an administrator to add you to a group that has it.
      </Missing>
    </Page>
  )
}

/** Shows an outage above the page, and in all its dialogs. */
function OutageNotice({ children }: { children: ReactNode }) {
  return (
    <OutageContext value={useOutage()}>
      <Banner />
      {children}
    </OutageContext>
  )
}

/** The layout of every page after the login. */
export function Shell() {
  const [menu, setMenu] = useDisclosure(false)
  const [help, setHelp] = useDisclosure(false)
  const navigate = useNavigate()
  useEscape(menu, setMenu.close)
  const rights = useChangingRights()
  useEffect(() => {
    live.start(topicsFor(rights), connection.firstIndex)
    return () => live.stop()
  }, [rights])
  useShortcuts({
    '/': () =>
      document.getElementById(searchFieldId) ? document.getElementById(searchFieldId)!.focus() : palette.open(),
    '?': setHelp.open,
    'g o': () => void navigate({ to: '/' }),
    'g n': () => void navigate({ to: '/nodes' }),
    'g b': () => void navigate({ to: '/backups' }),
    'g u': () => void navigate({ to: '/users' }),
  })
  return (
    <div className="shell">
      <a className="skip" href="#main">
        Skip to content
      </a>
      <aside className="shell-rail" aria-label="Navigation">
        <Rail />
      </aside>
      <TopBar onMenu={setMenu.open} onHelp={setHelp.open} />
      <main id="main" className="shell-main" tabIndex={-1}>
        <OutageNotice>
          <PageTabs />
          <PageIfAllowed />
        </OutageNotice>
      </main>
      <Drawer.Root opened={menu} onClose={setMenu.close} position="left" size={264} closeOnEscape={false}>
        <Drawer.Overlay />
        <Drawer.Content aria-label="Navigation">
          <Drawer.Body>
            <Rail onGo={setMenu.close} />
          </Drawer.Body>
        </Drawer.Content>
      </Drawer.Root>
      <Palette />
      <Modal opened={help} onClose={setHelp.close} title="Keyboard shortcuts">
        <dl className="help">
          {shortcuts.map(({ keys, description }) => (
            <div key={description}>
              <dt>
                {keys.map((key) => (
                  <kbd key={key}>{key}</kbd>
                ))}
              </dt>
              <dd>{description}</dd>
            </div>
          ))}
        </dl>
      </Modal>
    </div>
  )
}
