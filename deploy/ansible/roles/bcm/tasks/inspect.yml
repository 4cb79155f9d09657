- name: Read the id of the node
  ansible.builtin.slurp:
    src: "{{ bcm_config.data_dir }}/identity/node.json"
  register: bcm_identity

- name: Ask the managers about the node
  ansible.builtin.shell:
    cmd: "{{ bcm_login }} bcm node show {{ bcm_id }} --json"
    stdin: "{{ bcm_token }}"
  register: bcm_shown
  changed_when: false

- name: Find out whether an earlier run has left a drain
  ansible.builtin.stat:
    path: "{{ bcm_mode_file }}"
  register: bcm_unfinished

# A stopped node has nothing to finish.
- name: Decide whether a restart needs a drain
  ansible.builtin.set_fact:
    bcm_drains: >-
      {{ bcm_node.transfers is defined and bcm_node.status not in ['offline', 'left'] }}
