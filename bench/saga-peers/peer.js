// What the peers of `load kit --only sagas` share. The arguments are a directory for data, the first of 50 free ports,
// and the URL of the service that the steps call. A peer answers the same lines as SagaProgram.
import { spawn } from 'node:child_process';
import http from 'node:http';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';

export const [data, firstPort, service, ...options] = process.argv.slice(2);

const agent = new http.Agent({ keepAlive: true });

export function port(offset) {
  return Number(firstPort) + offset;
}

export function post(url, body) {
  return new Promise((resolve, reject) => {
    const request = http.request(url, { method: 'POST', agent, headers: { 'content-type': 'application/json' } });
    request.on('error', reject).end(JSON.stringify(body));
    request.on('response', response => response.resume().on('end', () =>
      response.statusCode < 300 ? resolve() : reject(new Error(`${url} answered ${response.statusCode}`))));
  });
}

export function callStep(name, order) {
  return post(service + name, order);
}

export function startServer(program, args, env = {}) {
  const server = spawn(program, args, { cwd: data, stdio: 'ignore', env: { ...process.env, ...env } });
  process.on('exit', () => server.kill('SIGKILL'));
}

// Retries a call for a minute, while a server starts.
export async function retry(call) {
  for (let attempt = 1; ; attempt++) {
    try {
      return await call();
    } catch (error) {
      if (attempt === 240) {
        throw error;
      }
      await delay(250);
    }
  }
}

export async function serve(runSaga) {
  await retry(runSaga);
  console.log('ready');
  for await (const line of createInterface({ input: process.stdin })) {
    const [, , callers, seconds] = line.split(' ').map(Number);
    const begun = performance.now();
    const times = [];
    await Promise.all(Array.from({ length: callers }, async () => {
      while (performance.now() - begun < 1000 * seconds) {
        const started = performance.now();
        await runSaga();
        times.push(performance.now() - started);
      }
    }));
    times.sort((one, other) => one - other);
    console.log(times.length, (performance.now() - begun) / 1000, times[Math.floor(times.length * 0.99)]);
  }
  process.exit();
}
