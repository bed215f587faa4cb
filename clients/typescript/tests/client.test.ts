// Tests what is specific to Node.js. ORDO_URL must name a running member.
import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { subscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { createServer, type RequestListener, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test, type TestContext } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { inspect } from 'node:util';
import { OrdoClient, OrdoOutcomeUnknownError, type HeldLock } from 'ordo-client';

const url = process.env.ORDO_URL!;
const timeoutMs = 120_000;

/** Connects to a fake member, which passes all requests for IDs to the listener. */
async function connectToFake(context: TestContext, onNext: RequestListener): Promise<OrdoClient> {
  const server = createServer((request, response) => {
    if (request.url!.includes('/next')) onNext(request, response);
    else response.end(JSON.stringify({ id: '1', members: [], backend: { healthy: true } }));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.after(() => server.close().closeAllConnections());
  return new OrdoClient(`127.0.0.1:${(server.address() as AddressInfo).port}`, {
    timeoutMs,
    stallTimeoutMs: timeoutMs,
  });
}

test('an error names the argument without reaching a member', async () => {
  const client: any = new OrdoClient('127.0.0.1:1');
  const calls: [string, () => unknown][] = [
    ['sequence', () => client.nextId('a/b')],
    ['sequence', () => client.nextId('..')],
    ['options', () => client.nextId('a', 'key')],
    ["option 'key'", () => client.nextId('a', { key: 'b' })],
    ['idempotencyKey', () => client.nextId('a', { idempotencyKey: 17 })],
    ['fence.token', () => client.nextId('a', { fence: { lockName: 'b', token: 17 } })],
    ['count', () => client.nextRange('a', 1.5)],
    ['date', () => client.nextNumber('a', new Date())],
    ['date', () => client.nextNumber('a', '2026-02-30')],
    ['reason', () => client.voidNumber('a', '1', ' ')],
    ['data', () => client.publish('a', Buffer.alloc(1_000_001))],
    ['headers', () => client.publish('a', '', { headers: new Map() })],
    ['start', () => client.watch('a', { start: 1 })],
    ['consumer', () => client.consume('a')],
    ['ttlMs', () => client.lock('a', { ttlMs: 10 })],
    ['token', () => new OrdoClient(url, { token: 'secret\nsecret' })],
    ['caCertificate', () => new OrdoClient(url, { caCertificate: process.argv[1] })],
    ['connectionString', () => new OrdoClient(`${url},Token=secret`)],
  ];
  for (const [argument, call] of calls) {
    await assert.rejects(async () => call(), { message: new RegExp(`^Invalid ${argument}(?!.*secret)`) });
  }
});

test('printing a client does not reveal its token', () => {
  assert.doesNotMatch(inspect(new OrdoClient(`${url};Token=secret`), { depth: null }), /secret/);
});

test('a rejection after a lost response is final only if the session stored it', async (context) => {
  for (const [code, expected, idempotencyKey] of [
    ['period-closed', 'period-closed'],
    ['forbidden', 'outcome-unknown'],
    ['session-not-found', 'outcome-unknown'],
    ['cluster-mismatch', 'outcome-unknown'],
    ['period-closed', 'outcome-unknown', 'key'],
  ]) {
    let attempts = 0;
    await using client = await connectToFake(context, (_, response) => {
      if (attempts++ === 0) response.writeHead(503).end('The error page of a proxy');
      else response.writeHead(409).end(JSON.stringify({ kind: 'rejected', code, detail: '' }));
    });
    await assert.rejects(client.nextId('a', { idempotencyKey }), { code: expected });
  }
});

test('a slow request holds back the window', async (context) => {
  let slow: ServerResponse;
  let count = 0;
  await using client = await connectToFake(context, ({ headers }, response) => {
    const number = Number(headers['ordo-request-number']);
    const distance = number - Number(headers['ordo-lowest-pending']);
    if (number === 1) slow = response;
    else response.end(JSON.stringify({ first: String(distance) }));
    if (++count === 1024) slow.end('{"first":"0"}');
  });
  const distances = await Promise.all(Array.from({ length: 1100 }, () => client.nextId('a')));
  assert.equal(Math.max(...distances.map(Number)), 1023);
});

test('an aborted write has an unknown outcome only if it was sent', async (context) => {
  const controller = new AbortController();
  const { signal } = controller;
  await using client = await connectToFake(context, () => controller.abort());
  await assert.rejects(client.nextId('a', { signal }), OrdoOutcomeUnknownError);
  await assert.rejects(client.nextId('a', { signal }), { name: 'AbortError' });
});

test('a lock is lost at once after a blocked event loop', async () => {
  await using client = new OrdoClient(url, { timeoutMs });
  const ttlMs = 2000;
  const locks: HeldLock[] = await Promise.all([1, 2, 3].map(() => client.lock(randomUUID(), { ttlMs })));
  const signals = locks.map((held) => held.lost);

  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ttlMs);

  assert.equal(locks[0].isHeld, false);
  assert.equal(signals[1].aborted, true);
  assert.throws(() => signals[2].throwIfAborted(), { code: 'stale-fencing-token' });
});

test('a burst of locks and releases opens few connections', async () => {
  await using client = new OrdoClient(url, { timeoutMs, stallTimeoutMs: timeoutMs });
  let connections = 0;
  subscribe('net.client.socket', () => connections++);
  const locks = await Promise.all(Array.from({ length: 300 }, () => client.lock(randomUUID(), { ttlMs: 3_600_000 })));
  await Promise.all(locks.map((held) => held.release()));
  assert.ok(connections > 0 && connections <= 128, `${connections} connections`);
});

test('an aborted waiter leaves the queue', async () => {
  await using client = new OrdoClient(url, { timeoutMs });
  const name = randomUUID();
  const hasWaiter = async () => (await (await fetch(`${url}/v1/locks/${name}`)).text()).includes('"waiterCount":1');
  await using _held = await client.lock(name, { ttlMs: 3_600_000 });
  const controller = new AbortController();
  const waiter = client.lock(name, { ttlMs: 3_600_000, signal: controller.signal });
  while (!(await hasWaiter())) await setTimeout(10);

  controller.abort();

  await assert.rejects(waiter, { name: 'AbortError' });
  while (await hasWaiter()) await setTimeout(10);
});

test('a watch continues at a cursor with empty and largest messages', async () => {
  await using client = new OrdoClient(url, { timeoutMs });
  const name = randomUUID();
  const largest = randomBytes(1_000_000);
  await client.publish(name, '');
  await client.publish(name, largest);
  const first = (await client.watch(name).next()).value!;
  assert.equal(first.text, '');
  assert.deepEqual((await client.watch(name, { start: first.nextCursor }).next()).value!.data, largest);
});

test('a consumer stops when its lock ends', async () => {
  await using client = new OrdoClient(url, { timeoutMs });
  const name = randomUUID();
  await client.publish(name, 'a');
  await client.publish(name, 'b');
  const lock = await client.lock(name, { ttlMs: timeoutMs });
  const messages = client.consume(name, 'worker', { lock });
  await messages.next();
  await lock.release();
  await assert.rejects(messages.next(), { code: 'stale-fencing-token' });
});
