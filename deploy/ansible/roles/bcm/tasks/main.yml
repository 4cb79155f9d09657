- name: Check the variables
  ansible.builtin.assert:
    that:
      - bcm_package is search('[.](deb|rpm)$')
      - bcm_secrets | length > 0
      - bcm_founders | length > 0
      - bcm_service == 'manager' or bcm_roles | length > 0
    fail_msg: Set bcm_package (a .deb or .rpm file), bcm_secrets, bcm_founders, and for agents bcm_roles.
    quiet: true

- name: Find out whether the node has joined
  ansible.builtin.stat:
    path: "{{ bcm_ca_file }}"
  register: bcm_joined

- name: Look for transfers
  ansible.builtin.import_tasks: inspect.yml
  when: bcm_may_drain | bool

- name: Copy the package
  ansible.builtin.copy:
    src: "{{ bcm_package }}"
    dest: "{{ bcm_package_copy }}"
    mode: "0644"
  register: bcm_package_file

- name: Drain the node before the package restarts it
  ansible.builtin.import_tasks: drain.yml
  when: bcm_may_drain | bool and bcm_drains | bool and (bcm_package_file is changed or bcm_resumes | bool)

- name: Install the Debian package
  ansible.builtin.apt:
    deb: "{{ bcm_package_copy }}"
  when: bcm_package.endswith('.deb')

- name: Install the RPM package
  ansible.builtin.dnf:
    name: "{{ bcm_package_copy }}"
    disable_gpg_check: true # make dist doesn't sign packages
  when: bcm_package.endswith('.rpm')

- name: Copy the secret
  ansible.builtin.copy:
    src: "{{ bcm_secrets }}/{{ bcm_secret }}"
    dest: /etc/bcm/{{ bcm_secret }}
    group: bcm
    mode: "0640"
  diff: false
  register: bcm_secret_file

- name: Create the directory of a storage
  ansible.builtin.file:
    path: "{{ bcm_config.storage.dir }}"
    state: directory
    owner: "{{ 'bcm' if bcm_roles == ['backup-storage'] else 'root' }}"
    mode: "0700"
  when: bcm_config.storage.dir is defined

- name: Write the configuration
  ansible.builtin.copy:
    content: "# Ansible writes this file. /usr/share/bcm explains the keys.\n{{ bcm_config | to_nice_yaml(indent=2) }}"
    dest: /etc/bcm/{{ 'bcm' if bcm_service == 'manager' else 'agent' }}.yaml
    group: bcm
    mode: "0640"
    validate: bcm {{ bcm_service }} --check --config %s
  register: bcm_config_file

- name: Adapt the unit of an agent
  when: bcm_service == 'agent'
  block:
    - name: Create the directory for the unit's settings
      ansible.builtin.file:
        path: /etc/systemd/system/bcm-agent.service.d
        state: directory
        mode: "0755"

    - name: Read the settings for storages without root
      ansible.builtin.slurp:
        src: /usr/share/bcm/systemd/bcm-agent.service.d/storage-only.conf
      register: bcm_storage_only

    - name: Write the unit's settings
      ansible.builtin.copy:
        content: |
          [Unit]
          RequiresMountsFor="{{ bcm_config.storage.dir | default(bcm_config.data_dir) }}"
          {{ bcm_storage_only.content | b64decode if bcm_roles == ['backup-storage'] else '' }}
        dest: /etc/systemd/system/bcm-agent.service.d/ansible.conf
        mode: "0644"
      register: bcm_unit_file

- name: Drain the node before its restart
  ansible.builtin.import_tasks: drain.yml
  when: bcm_may_drain | bool and bcm_drains | bool and bcm_changed | bool

- name: Start the service, or restart it after a change
  ansible.builtin.systemd:
    name: bcm-{{ bcm_service }}
    enabled: true
    daemon_reload: "{{ bcm_unit_file is changed }}"
    state: "{{ 'restarted' if bcm_changed | bool else 'started' }}"

# A new manager may need the other founders, which the play has not reached yet.
- name: Wait for the node
  ansible.builtin.import_tasks: wait.yml
  when: bcm_service == 'agent' or bcm_joined.stat.exists

- name: End the drain
  ansible.builtin.shell:
    cmd: >-
      {{ bcm_login }} bcm node mode {{ bcm_id }} "$(cat {{ bcm_mode_file }})" && rm {{ bcm_mode_file }}
      && bcm operator raft wait --timeout {{ bcm_timeout | int }}s
    stdin: "{{ bcm_token }}"
    removes: "{{ bcm_mode_file }}"
  when: bcm_may_drain | bool
