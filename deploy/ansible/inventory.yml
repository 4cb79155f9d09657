# An example grid. roles/bcm/defaults/main.yml explains the variables.
all:
  vars:
    bcm_founders: [manager-1, manager-2, manager-3]
  children:
    bcm_managers:
      hosts:
        manager-1:
        manager-2:
        manager-3:
    bcm_agents:
      hosts:
        storage-1:
          bcm_roles: [backup-storage]
        storage-2:
          bcm_roles: [backup-storage]
          bcm_agent_settings:
            storage: {dir: /srv/bcm}
        backup-1:
          bcm_roles: [backup-manager]
