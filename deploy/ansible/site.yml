- name: Install the managers
  hosts: bcm_managers
  become: true
  gather_facts: false
  serial: 1 # a new package or setting restarts them, and the majority must stay up
  roles:
    - {role: bcm, bcm_service: manager}

- name: Wait for the cluster
  hosts: bcm_managers
  become: true
  gather_facts: false
  tasks:
    - name: Wait for the manager
      ansible.builtin.import_role: {name: bcm, tasks_from: wait}
      vars: {bcm_service: manager}

- name: Install the agents
  hosts: bcm_agents
  become: true
  gather_facts: false
  roles:
    - {role: bcm, bcm_service: agent}
