import type { ReactNode } from 'react'
import type { ObjectQuery } from '../dialog/DetailsDrawer'
import { Drawer } from '../dialog/Dialog'
import { ObjectError } from '../page/ErrorPanel'
import { newObject } from '../page/search'

interface Props<T> {
  noun: string
  /** Name of the object; newObject for a new one; "" when the drawer is closed. */
  name: string
  query: ObjectQuery<T>
  size: number
  onClose: () => void
  /** Returns the form for an object, or for a new one. */
  children: (data?: T) => ReactNode
}

/** Drawer with a form to create or edit an object. */
export function FormDrawer<T extends { name: string }>({ noun, name, query, size, onClose, children }: Props<T>) {
  const isNew = name === newObject
  const data = name === '' || isNew ? undefined : query.data
  return (
    <Drawer
      opened={name !== ''}
      onClose={onClose}
      size={size}
      title={isNew ? `Create ${noun}` : `Edit ${data?.name ?? name}`}
    >
      {!isNew && query.error && <ObjectError error={query.error} onRetry={() => void query.refetch()} />}
      {isNew && children()}
      {data && children(data)}
    </Drawer>
  )
}
