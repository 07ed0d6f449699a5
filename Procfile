balancer1: exec node src/bin.js supervise -- balancer --keygen --config config/cluster-3.json --id 1
balancer2: exec node src/bin.js supervise -- balancer --keygen --config config/cluster-3.json --id 2
server1: exec node src/bin.js supervise -- server --keygen --config config/cluster-3.json --id 1
server2: exec node src/bin.js supervise -- server --keygen --config config/cluster-3.json --id 2
server3: exec node src/bin.js supervise -- server --keygen --config config/cluster-3.json --id 3
gateway: exec node src/bin.js supervise -- gateway --keygen --config config/cluster-3.json --web-port 6680
