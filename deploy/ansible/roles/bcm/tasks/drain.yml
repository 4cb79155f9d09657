- name: Note the mode of the node
  ansible.builtin.copy:
    content: "{{ bcm_node.mode }}"
    dest: "{{ bcm_mode_file }}"
    mode: "0644"
    force: false

# The program of an agent may be too old for --timeout.
- name: Wait for the transfers to SEP sesam servers
  ansible.builtin.shell:
    cmd: "{{ bcm_login }} timeout {{ bcm_drain_timeout | int }} bcm node drain {{ bcm_id }} --wait"
    stdin: "{{ bcm_token }}"
