- name: Wait until the node has joined
  ansible.builtin.wait_for:
    path: "{{ bcm_ca_file }}"
    timeout: "{{ bcm_timeout }}"
    msg: The node has not joined. journalctl -u bcm-{{ bcm_service }} says why.

- name: Wait until the manager is ready
  ansible.builtin.uri:
    url: https://{{ bcm_config.listen.api | default(':7443') | regex_replace('^:', 'localhost:') }}/readyz
    validate_certs: false # the request stays on the host, and has no secret
    use_proxy: false
    return_content: true
  register: bcm_ready
  until: bcm_ready.status == 200
  retries: "{{ bcm_timeout | int // 2 }}"
  delay: 2
  when: bcm_service == 'manager' and not ansible_check_mode
