import { Modal } from '../../components/dialog/Dialog'
import { JoinForm } from '../../components/nodes/JoinForm'

/** Shows the command that adds a machine to the grid as a node. */
export function AddNode({ opened, onClose }: { opened: boolean; onClose: () => void }) {
  return (
    <Modal opened={opened} onClose={onClose} title="Add node" size={520} closeOnClickOutside={false}>
      {opened && <JoinForm onClose={onClose} />}
    </Modal>
  )
}
