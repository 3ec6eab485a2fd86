// A saga of two steps as a service of Restate. The last argument is the number of nodes.
import { writeFileSync } from 'node:fs';
import http2 from 'node:http2';
import { createRequire } from 'node:module';
import * as restate from '@restatedev/restate-sdk';
import { callStep, data, options, port, post, retry, serve, startServer } from './peer.js';

const nodes = Number(options[0]);
const program = createRequire(import.meta.url)
  .resolve(`@restatedev/restate-server-${process.platform}-${process.arch}/bin/restate-server`);

for (let node = 0; node < nodes; node++) {
  writeFileSync(`${data}/${node}.toml`, `
    node-name = "n${node}"
    disable-telemetry = true
    log-filter = "error"
    listen-mode = "tcp"
    bind-address = "127.0.0.1:${port(10 + node)}"
    advertised-address = "http://127.0.0.1:${port(10 + node)}"
    auto-provision = ${node === 0}
    default-replication = ${Math.min(nodes, 2)}
    metadata-client.addresses = ["http://127.0.0.1:${port(10)}"]
    admin.bind-address = "127.0.0.1:${port(20 + node)}"
    ingress.bind-address = "127.0.0.1:${port(30 + node)}"
  `);
  startServer(program, ['--config-file', `${node}.toml`, '--bind-ip', '127.0.0.1'], { DO_NOT_TRACK: 'true' });
}

const orders = restate.service({
  name: 'orders',
  handlers: {
    async run(context, order) {
      await context.run('reserve', () => callStep('reserve', order));
      try {
        await context.run('ship', () => callStep('ship', order));
      } catch (error) {
        await context.run('release', () => callStep('release', order));
        throw error;
      }
    },
  },
});
http2.createServer(restate.createEndpointHandler({ services: [orders], logger() {} })).listen(port(0), '127.0.0.1');
await retry(() => post(`http://127.0.0.1:${port(20)}/deployments`, { uri: `http://127.0.0.1:${port(0)}` }));

let calls = 0;
const run = () => post(`http://127.0.0.1:${port(30 + (calls++ % nodes))}/orders/run`, { number: 4711 });
for (let node = 0; node < nodes; node++) {
  await retry(() => post(`http://127.0.0.1:${port(30 + node)}/orders/run`, { number: 4711 }));
}
await serve(run);
