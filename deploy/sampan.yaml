# Settings of a member. `sampan server --help` lists all of them.
# Without changes, they are for a cluster of one member that only programs on this machine reach.
data-dir: /var/lib/sampan

# For a cluster of three, remove the # from the lines below on all machines. Each has its own name and its own address.
#name: a
#listen-client-urls: http://10.0.0.1:2379
#listen-peer-urls: http://10.0.0.1:2380
#initial-advertise-peer-urls: http://10.0.0.1:2380
#initial-cluster: a=http://10.0.0.1:2380,b=http://10.0.0.2:2380,c=http://10.0.0.3:2380
# With users, these members need certificates. If only members can reach port 2380, you can state this instead.
#peer-client-cert-auth: false

# The message queue. For clients on this machine only, use 127.0.0.1.
#listen-kafka-address: 10.0.0.1:9092

# The receivers of alarms, and the console at /ui/ of the client port.
#alarm-file: /etc/sampan/alarms.json
#enable-ui: true

# For a member that joins a running cluster.
#initial-cluster-state: existing
