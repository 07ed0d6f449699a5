# One host of a cluster. synod init copies this file into the folder of the host, as compose.yaml, and writes .env beside it:
#
#   OWNER=1000:1000           the user and group that own the folder
#   COMPOSE_PROFILES=caddy    only on the host with the Caddyfile

x-common: &common
  # The addresses in cluster.json are those of the hosts, and Caddy sees those of its clients.
  network_mode: host
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  ulimits: { core: 0, nofile: 65536 }
  logging: { driver: json-file, options: { max-size: 20m } }

services:
  synod:
    <<: *common
    image: ${IMAGE:-synod}
    # You build the image. One of this name in a public registry is somebody else's.
    pull_policy: never
    user: ${OWNER:?put OWNER=user:group into .env, as numbers}
    init: true
    command: run --metrics 9741
    stop_grace_period: 15s
    volumes: [".:/var/lib/synod", "/var/tmp"]
    healthcheck:
      # Without spaces, because Podman 4 splits an argument at them.
      test: [CMD, node, -e, "http.get('http://127.0.0.1:9741/healthz',r=>process.exit(+(r.statusCode!==200)))"]

  caddy:
    <<: *common
    profiles: [caddy]
    image: docker.io/library/caddy:2
    cap_add: [NET_BIND_SERVICE]
    volumes: ["./Caddyfile:/etc/caddy/Caddyfile:ro", "caddy-data:/data", "caddy-config:/config"]

volumes:
  caddy-data:
  caddy-config:
