# Three members on one machine, for tests. `podman compose up` or `docker compose up`, after the image was built
# (Containerfile). Only this machine reaches them, at 127.0.0.1:2379, :22379 and :32379; the web page is at
# http://127.0.0.1:2379/ui/. Other containers use a:2379, b:22379 and c:32379.
# Kafka clients use 127.0.0.1:19092 on this machine, and a:9092 in other containers.
# alarms.json has the receivers of alarms. To save a backup:
#   docker compose exec -T a sampan backup save - > cluster.backup
name: sampan

x-member: &member
  image: sampan
  restart: unless-stopped
  # A member transfers its leadership before it stops.
  stop_grace_period: 30s
  secrets: [alarms.json]

x-settings: &settings
  SAMPAN_LISTEN_PEER_URLS: http://0.0.0.0:2380
  SAMPAN_INITIAL_CLUSTER: a=http://a:2380,b=http://b:2380,c=http://c:2380
  SAMPAN_LISTEN_KAFKA_ADDRESS: 0.0.0.0:9092,host=0.0.0.0:9093
  SAMPAN_ALARM_FILE: /run/secrets/alarms.json
  SAMPAN_ENABLE_UI: "true"

services:
  a:
    <<: *member
    environment:
      <<: *settings
      SAMPAN_NAME: a
      SAMPAN_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
      SAMPAN_ADVERTISE_CLIENT_URLS: http://127.0.0.1:2379
      SAMPAN_INITIAL_ADVERTISE_PEER_URLS: http://a:2380
      SAMPAN_ADVERTISE_KAFKA_ADDRESS: a:9092,host=127.0.0.1:19092
    ports: ["127.0.0.1:2379:2379", "127.0.0.1:19092:9093"]
    volumes: ["a:/var/lib/sampan"]
  b:
    <<: *member
    environment:
      <<: *settings
      SAMPAN_NAME: b
      SAMPAN_LISTEN_CLIENT_URLS: http://0.0.0.0:22379
      SAMPAN_ADVERTISE_CLIENT_URLS: http://127.0.0.1:22379
      SAMPAN_INITIAL_ADVERTISE_PEER_URLS: http://b:2380
      SAMPAN_ADVERTISE_KAFKA_ADDRESS: b:9092,host=127.0.0.1:29092
    ports: ["127.0.0.1:22379:22379", "127.0.0.1:29092:9093"]
    volumes: ["b:/var/lib/sampan"]
  c:
    <<: *member
    environment:
      <<: *settings
      SAMPAN_NAME: c
      SAMPAN_LISTEN_CLIENT_URLS: http://0.0.0.0:32379
      SAMPAN_ADVERTISE_CLIENT_URLS: http://127.0.0.1:32379
      SAMPAN_INITIAL_ADVERTISE_PEER_URLS: http://c:2380
      SAMPAN_ADVERTISE_KAFKA_ADDRESS: c:9092,host=127.0.0.1:39092
    ports: ["127.0.0.1:32379:32379", "127.0.0.1:39092:9093"]
    volumes: ["c:/var/lib/sampan"]

secrets:
  alarms.json: {file: ./alarms.json}

volumes:
  a:
  b:
  c:
