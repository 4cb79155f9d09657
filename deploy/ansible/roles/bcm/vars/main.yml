bcm_secret: "{{ 'client' if bcm_service == 'agent' and bcm_roles == ['backup-client'] else bcm_service }}.secret"
bcm_base_config:
  manager:
    data_dir: /var/lib/bcm
    join_file: /etc/bcm/{{ bcm_secret }}
    founders: "{{ bcm_founders }}"
  agent:
    data_dir: /var/lib/bcm-agent
    join_file: /etc/bcm/{{ bcm_secret }}
    join: "{{ bcm_founders }}"
    roles: "{{ bcm_roles }}"
bcm_settings: "{{ bcm_manager_settings if bcm_service == 'manager' else bcm_agent_settings }}"
bcm_config: "{{ bcm_base_config[bcm_service] | combine(bcm_settings) }}"
bcm_ca_file: "{{ bcm_config.data_dir }}/identity/ca.pem"
bcm_package_copy: /var/cache/bcm{{ bcm_package | splitext | last }}
