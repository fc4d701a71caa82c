hosts: [localhost]
loglevel: critical
auth_method: [anonymous]
anonymous_protocol: login_anon
allow_multiple_connections: false
listen:
  - {port: 25450, ip: "127.0.0.1", module: mod_mqtt, backlog: 1000}
  - {port: 25451, ip: "127.0.0.1", module: ejabberd_http, request_handlers: {/mqtt: mod_mqtt}}
modules:
  mod_mqtt:
    access_publish: {"#": [{allow: all}]}
    access_subscribe: {"#": [{allow: all}]}
