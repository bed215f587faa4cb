// Compares the package with bare calls of node:http, in alternating rounds. The argument is http://HOST:PORT.
import { Agent, request } from 'node:http';
import { OrdoClient } from 'ordo-client';

const callers = 64;
const rounds = 9;
const durationMs = 2000;
const { hostname, port, origin } = new URL(process.argv[2]);
const agent = new Agent({ keepAlive: true });

async function callBare(): Promise<bigint> {
  const body = await new Promise<string>((resolve, reject) => {
    const outgoing = request({ agent, hostname, port, method: 'POST', path: '/v1/sequences/benchmark/next' });
    outgoing.on('error', reject);
    outgoing.on('response', (response) => {
      let text = '';
      response.on('data', (chunk) => (text += chunk));
      response.on('end', () => resolve(text));
    });
    outgoing.end();
  });
  return BigInt(JSON.parse(body).first);
}

async function measure(call: () => Promise<bigint>): Promise<number> {
  const startedAt = performance.now();
  let count = 0;
  const run = async () => {
    for (; performance.now() < startedAt + durationMs; count++) await call();
  };
  await Promise.all(Array.from({ length: callers }, run));
  return Math.round((1000 * count) / (performance.now() - startedAt));
}

await using client = new OrdoClient(origin);
const ratios = [];
for (let round = 0; round <= rounds; round++) {
  const bare = await measure(callBare);
  const packaged = await measure(() => client.nextId('benchmark'));
  console.log(`${round === 0 ? 'warm-up' : `round ${round}`}: bare ${bare}/s, package ${packaged}/s`);
  if (round > 0) ratios.push(packaged / bare);
}
console.log(`median ratio ${ratios.sort((a, b) => a - b)[(rounds - 1) / 2].toFixed(2)}`);
