# The service to install: manager or agent.
bcm_service: agent

# On the machine that runs Ansible: the .deb or .rpm file, and the directory of bcm secrets create.
# The secrets may be encrypted with ansible-vault.
bcm_package: ""
bcm_secrets: ""

# The managers that found the cluster, as HOST or HOST:PORT. Leave the list as it is when you add managers.
bcm_founders: []

# The roles of an agent: backup-manager, backup-storage, sesam-server, or backup-client alone.
bcm_roles: []

# Further keys of bcm.yaml and agent.yaml. An agent on the host of a manager needs a name here.
bcm_manager_settings: {}
bcm_agent_settings: {}

# Seconds to wait for a node to join, and for a manager to be ready.
bcm_timeout: 180
