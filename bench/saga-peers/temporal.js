// A saga of two steps as a workflow of Temporal's development server, which must be in the PATH.
import { randomUUID } from 'node:crypto';
import { Client, Connection } from '@temporalio/client';
import { DefaultLogger, NativeConnection, Runtime, Worker } from '@temporalio/worker';
import { callStep, port, retry, serve, startServer } from './peer.js';

const address = `127.0.0.1:${port(0)}`;
const taskQueue = 'orders';

startServer('temporal', [
  'server', 'start-dev', '--headless', '--ip', '127.0.0.1', '--port', `${port(0)}`, '--db-filename', 'temporal.db',
], { TEMPORAL_VERSION_CHECK_DISABLED: 'true' });
Runtime.install({ logger: new DefaultLogger('ERROR') });
const client = new Client({ connection: await retry(() => Connection.connect({ address, connectTimeout: 500 })) });
const worker = await retry(async () => Worker.create({
  connection: await NativeConnection.connect({ address }),
  taskQueue,
  workflowsPath: `${import.meta.dirname}/workflow.js`,
  activities: { callStep },
}));
worker.run();
await serve(() => client.workflow.execute('order', { taskQueue, workflowId: randomUUID(), args: [{ number: 4711 }] }));
