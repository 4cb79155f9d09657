import { type DrawerProps, type ModalProps, Drawer as PlainDrawer, Modal as PlainModal } from '@mantine/core'
import { Banner } from '../page/Banner'
import { useEscape } from './useEscape'

/** A dialog. Esc closes it and leaves the dialogs below it open. */
export function Modal(props: ModalProps) {
  useEscape(props.opened, props.onClose)
  return (
    <PlainModal {...props} closeOnEscape={false}>
      <Banner inDialog />
      {props.children}
    </PlainModal>
  )
}

/** A drawer. Esc closes it and leaves the dialogs below it open. */
export function Drawer(props: DrawerProps) {
  useEscape(props.opened, props.onClose)
  return (
    <PlainDrawer {...props} closeOnEscape={false}>
      <Banner inDialog />
      {props.children}
    </PlainDrawer>
  )
}
