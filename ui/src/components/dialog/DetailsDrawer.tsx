import { Fragment, type ReactNode } from 'react'
import { asProblem } from '../../api/problem'
import { ObjectError } from '../page/ErrorPanel'
import { Drawer } from './Dialog'

/** The query of one object. */
export interface ObjectQuery<T> {
  data: T | undefined
  error: Error | null
  refetch: () => unknown
}

interface Props<T> {
  /** Name or id of the object; "" when the drawer is closed. */
  name: string
  query: ObjectQuery<T>
  size: number
  /** Returns the title. The object is undefined until it is loaded. */
  title: (data: T | undefined) => ReactNode
  onClose: () => void
  children: (data: T) => ReactNode
}

/** Drawer with the details of one object, or with the error if it can't be loaded. */
export function DetailsDrawer<T>({ name, query, size, title, onClose, children }: Props<T>) {
  const isGone = query.error !== null && !asProblem(query.error).retryable
  const data = name === '' || isGone ? undefined : query.data
  return (
    <Drawer
      opened={name !== ''}
      onClose={onClose}
      size={size}
      title={<span className="drawer-title">{title(data)}</span>}
    >
      {query.error && <ObjectError error={query.error} onRetry={() => void query.refetch()} />}
      {data && <Fragment key={name}>{children(data)}</Fragment>}
    </Drawer>
  )
}
