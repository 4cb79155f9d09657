import { ActionIcon, CopyButton } from '@mantine/core'
import { Fragment, type ReactNode } from 'react'
import { IconCheck, IconCopy } from '../icons'

/** A list of names and values. */
export function Details({ rows }: { rows: [string, ReactNode][] }) {
  return (
    <dl className="details">
      {rows.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  )
}

/** Lets long addresses wrap after a slash. */
function breakable(address: string): ReactNode {
  return address.split(/(?<=[^/]\/)(?=[^/])/).map((part, at) => (
    <Fragment key={at}>
      {at > 0 && <wbr />}
      {part}
    </Fragment>
  ))
}

/** An id or address with a copy button. */
export function Code({ children }: { children: string }) {
  return (
    <span className="code">
      <code>{breakable(children)}</code>
      <CopyButton value={children}>
        {({ copied, copy }) => (
          <ActionIcon size={20} aria-label={copied ? 'Copied' : `Copy ${children}`} onClick={copy}>
            {copied ? <IconCheck size={14} /> : <IconCopy size={14} />}
          </ActionIcon>
        )}
      </CopyButton>
    </span>
  )
}
