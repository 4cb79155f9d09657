import { ActionIcon, Menu, Tooltip, useComputedColorScheme, useMantineColorScheme } from '@mantine/core'
import { useQueryClient } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useLiveState } from '../api/live'
import { logout, useMe } from '../api/session'
import { forgetDrafts } from '../components/form/useDraft'
import { IconKeyboard, IconLogout, IconMenu, IconMoon, IconSearch, IconSun } from '../components/icons'
import { notifyError } from '../components/page/notify'
import { dateTime, timeOfDay } from '../text/format'
import { initials } from './initials'
import { palette } from './Palette'

interface Props {
  onMenu: () => void
  onHelp: () => void
}

/** Search, connection status, colour scheme and account menu. */
export function TopBar({ onMenu, onHelp }: Props) {
  return (
    <header className="shell-top">
      <ActionIcon size={32} className="only-phone" aria-label="Menu" onClick={onMenu}>
        <IconMenu size={20} />
      </ActionIcon>
      <button type="button" className="search-button" onClick={palette.open}>
        <IconSearch size={16} aria-hidden="true" />
        <span>Search or go to…</span>
        <kbd>Ctrl K</kbd>
      </button>
      <div className="shell-gap" />
      <ConnectionStatus />
      <SchemeButton />
      <Account onHelp={onHelp} />
    </header>
  )
}

const phases = {
  off: { tone: 'grey', word: 'Not connected', description: 'Live updates are off.' },
  connecting: { tone: 'grey', word: 'Connecting', description: 'Connecting to live updates.' },
  live: { tone: 'green', word: 'Live', description: 'Changes appear automatically.' },
  reconnecting: {
    tone: 'amber',
    word: 'Reconnecting',
    description: 'Live updates were interrupted. The page may be out of date.',
  },
}

function ConnectionStatus() {
  const { phase, since } = useLiveState()
  const { tone, word, description } = phases[phase]
  return (
    <Tooltip label={`${description} Since ${timeOfDay(since)}.`}>
      <span className={`live tone-${tone}`} role="status" title={dateTime(new Date(since).toISOString())}>
        <span className="live-dot" aria-hidden="true" />
        <span className="live-text">{word}</span>
      </span>
    </Tooltip>
  )
}

function SchemeButton() {
  const { setColorScheme } = useMantineColorScheme()
  const scheme = useComputedColorScheme('light')
  const other = scheme === 'dark' ? 'light' : 'dark'
  return (
    <ActionIcon size={32} aria-label={`Switch to ${other} mode`} onClick={() => setColorScheme(other)}>
      {scheme === 'dark' ? <IconSun size={18} /> : <IconMoon size={18} />}
    </ActionIcon>
  )
}

function Account({ onHelp }: { onHelp: () => void }) {
  const me = useMe()
  const queries = useQueryClient()
  const navigate = useNavigate()
  const logOutAndRedirect = async () => {
    try {
      await logout(queries)
      forgetDrafts()
      await navigate({ to: '/login', search: {} })
    } catch (thrown) {
      notifyError('Could not log out', thrown)
    }
  }
  return (
    <Menu position="bottom-end">
      <Menu.Target>
        <button type="button" className="avatar">
          <span aria-hidden="true">{initials(me.user.name)}</span>
          <span className="visually-hidden">Account: {me.user.name}</span>
        </button>
      </Menu.Target>
      <Menu.Dropdown>
        <Menu.Label>
          {me.user.name}
          {me.groups.length > 0 && `, ${me.groups.join(', ')}`}
        </Menu.Label>
        <Menu.Item leftSection={<IconKeyboard size={16} />} onClick={onHelp}>
          Keyboard shortcuts
        </Menu.Item>
        <Menu.Item leftSection={<IconLogout size={16} />} onClick={() => void logOutAndRedirect()}>
          Log out
        </Menu.Item>
      </Menu.Dropdown>
    </Menu>
  )
}
