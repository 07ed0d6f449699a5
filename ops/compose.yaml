# One host of a cluster. Put this file into the folder that `synod init --hosts` made for the host, and beside it a file .env:
#
#   ID=1                         the id of the server on this host, and of the balancer
#   OWNER=1000:1000              the user and group that own the folder
#   COMPOSE_PROFILES=balancer    only on a host with a balancer

x-common: &common
  image: ${IMAGE:-synod}
  # You build the image. One of this name in a public registry is somebody else's.
  pull_policy: never
  user: ${OWNER:?put OWNER=user:group into .env, as numbers}
  # The addresses in cluster.json are those of the hosts.
  network_mode: host
  init: true
  restart: unless-stopped
  stop_grace_period: 15s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  ulimits: { core: 0 }
  logging: { driver: json-file, options: { max-size: 20m } }

services:
  server:
    <<: *common
    command: supervise server --id ${ID:?put the id of this server into .env} --log json --metrics 9741
    volumes: [".:/var/lib/synod"]
    healthcheck:
      # Without spaces, because Podman 4 splits an argument at them.
      test: [CMD, node, -e, "http.get('http://127.0.0.1:9741/healthz',r=>process.exit(+(r.statusCode!==200)))"]

  balancer:
    <<: *common
    profiles: [balancer]
    command: supervise balancer --id ${ID} --log json --metrics 9742
    volumes: [".:/var/lib/synod:ro"]
    healthcheck:
      test: [CMD, node, -e, "http.get('http://127.0.0.1:9742/healthz',r=>process.exit(+(r.statusCode!==200)))"]
