// Tests what is specific to Node.js. ORDO_URL must name a running member.
import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import fs from 'node:fs';
import type { ServerResponse } from 'node:http';
import { createRequire, isBuiltin } from 'node:module';
import type { Socket } from 'node:net';
import { devNull, tmpdir } from 'node:os';
import { test, type TestContext } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { inspect } from 'node:util';
import { compileFunction, createContext } from 'node:vm';
import {
  OrdoClient,
  OrdoOutcomeUnknownError,
  OrdoUnavailableError,
  type HeldLock,
  type TopicMessage,
} from 'ordo-client';
import { connectToFake, healthyCluster, listen, reject, timeoutMs, timeouts, url, type Listener } from './fakes.js';
import './merging.test.js';
import './merging-property.test.js';
import './sequences.test.js';

/** Returns a token file with the token `a`, and a function that swaps a symbolic link to it, as Kubernetes does. */
function createTokenFile(context: TestContext) {
  const folder = fs.mkdtempSync(`${tmpdir()}/ordo-`);
  context.after(() => fs.rmSync(folder, { recursive: true }));
  const tokenFile = `${folder}/token`;
  const replaceToken = (token: string) => {
    fs.writeFileSync(`${folder}/${token}`, ` ${token}\n`);
    fs.symlinkSync(token, `${folder}/link`);
    fs.renameSync(`${folder}/link`, tokenFile);
  };
  replaceToken('a');
  return { tokenFile, replaceToken };
}

test('a key with another date is rejected with the stored number and date', async () => {
  const name = randomUUID();
  await fetch(`${url}/v1/sequences/${name}?format=R{id}&start=9007199254740993`, { method: 'PUT' });
  await using client = new OrdoClient(url, timeouts);
  const options = { idempotencyKey: 'order-1' };
  const first = await client.nextNumber(name, '2027-01-04', options);
  assert.deepEqual(first, { number: 'R9007199254740993', id: 9007199254740993n, date: '2027-01-04', replayed: false });

  const rejection = { code: 'key-reused', number: first.number, date: first.date };
  await assert.rejects(client.nextNumber(name, '2027-01-07', options), rejection);
  assert.deepEqual(await client.nextNumber(name, first.date, options), { ...first, replayed: true });
});

test('a range says whether it is replayed', async () => {
  const name = randomUUID();
  await using client = new OrdoClient(url, timeouts);
  const first = await client.nextRange(name, 2, { idempotencyKey: 'a' });
  const retry = await client.nextRange(name, 2, { idempotencyKey: 'a', mustExist: true });
  assert.equal(first.replayed, false);
  assert.deepEqual(retry, { ...first, replayed: true });
});

test('an error names the argument without reaching a member', async () => {
  const client: any = new OrdoClient('127.0.0.1:1');
  const calls: [string, () => unknown][] = [
    ['sequence', () => client.nextId('a/b')],
    ['options', () => client.nextId('a', 'key')],
    ["option 'key'", () => client.nextId('a', { key: 'b' })],
    ['idempotencyKey', () => client.nextId('a', { idempotencyKey: 17 })],
    ['fence.token', () => client.nextId('a', { fence: { lockName: 'b', token: 17 } })],
    ['count', () => client.nextRange('a', 1.5)],
    ['date', () => client.nextNumber('a', new Date())],
    ['date', () => client.nextNumber('a', '2026-02-30')],
    ['count', () => client.nextNumbers('a', '2026-12-31', 1001)],
    ['reason', () => client.voidNumber('a', '1', ' ')],
    ['data', () => client.publish('a', Buffer.alloc(1_000_001))],
    ['headers', () => client.publish('a', '', { headers: new Map() })],
    ['start', () => client.watch('a', { start: 1 })],
    ['consumer', () => client.consume('a')],
    ['handler', () => client.consume('a', 'b', { mustExist: true })],
    ['ttlMs', () => client.lock('a', { ttlMs: 10 })],
    ['callback', () => client.lock('a', {}, () => {})],
    ['token', () => new OrdoClient(url, { token: 'secret\nsecret' })],
    ['tokenFile', () => new OrdoClient(url, { tokenFile: 'secret' })],
    ['tokenFile', () => new OrdoClient(url, { tokenFile: devNull })],
    ['tokenFile', () => new OrdoClient(url, { tokenFile: process.argv[1] })],
    ['tokenFile, because', () => new OrdoClient(url, { token: 'secret', tokenFile: 'a' })],
    ['tokenFile, because', () => new OrdoClient(`${url};Token=secret`, { tokenFile: 'a' })],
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
    ['response-discarded', 'outcome-unknown'],
    ['cluster-mismatch', 'outcome-unknown'],
    ['period-closed', 'outcome-unknown', 'key'],
  ]) {
    let attempts = 0;
    await using client = await connectToFake(context, (_, response) => {
      if (attempts++ === 0) response.writeHead(503).end('The error page of a proxy');
      else reject(response, code);
    });
    await assert.rejects(client.nextId('a', { idempotencyKey }), { code: expected });
  }
});

test('a subscription outlasts the 404 of a proxy', async (context) => {
  const message = { offset: '1', topicId: '1', data: 'first', publishedAt: '2027-01-04T00:00:00Z' };
  const responses: [number, string][] = [
    [200, JSON.stringify({ messages: [], nextOffset: '1', topicId: '1' })],
    [404, '404 page not found'],
    [404, JSON.stringify({ code: 'invalid', message: 'No route' })],
    [200, JSON.stringify({ messages: [message], nextOffset: '2', topicId: '1' })],
  ];
  await using client = await connectToFake(context, (_, response) => {
    const [status, body] = responses.shift()!;
    response.writeHead(status).end(body);
  });
  const { value } = await client.watch('a').next();
  assert.equal(value?.text, 'first');
});

test('a slow request holds back the window', async (context) => {
  let slow: ServerResponse;
  let count = 0;
  await using client = await connectToFake(context, ({ body }, response) => {
    const number = body.session!.requestNumber;
    const distance = number - body.session!.lowestPending;
    if (number === 1) slow = response;
    else response.end(JSON.stringify({ first: String(distance) }));
    if (++count === 1024) slow.end('{"first":"0"}');
  });
  const distances = await Promise.all(Array.from({ length: 1100 }, (_, index) => client.nextId(`a${index}`)));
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
  await using client = new OrdoClient(url, timeouts);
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

  controller.abort(new OrdoUnavailableError('Another task failed.'));

  await assert.rejects(waiter, (error) => error === controller.signal.reason);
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

async function createTopic(client: OrdoClient): Promise<string> {
  const name = randomUUID();
  for (const data of 'abc') await client.publish(name, data);
  return name;
}

async function getNextOffset(topic: string): Promise<number> {
  const response = await fetch(`${url}/v1/topics/${topic}/consumers/worker`);
  return ((await response.json()) as { nextOffset: number }).nextOffset;
}

test('a consumer waits for its lock and releases it', { timeout: timeoutMs }, async () => {
  await using client = new OrdoClient(url, { timeoutMs });
  await using rival = new OrdoClient(url, { timeoutMs });
  const name = await createTopic(client);
  const lockName = `${name}:consumer:worker`;
  const held = await rival.lock(lockName, { ttlMs: timeoutMs });
  await assert.rejects(rival.consume(name, 'worker', String), /already holds/);

  const handle = () => assert.fail(`The rival holds the lock: ${held.isHeld}.`);
  const standby = assert.rejects(client.consume(name, 'worker', handle), /holds the lock: false/);
  const getLock = async () => (await (await fetch(`${url}/v1/locks/${lockName}`)).json()) as { waiters?: object[] };
  while (!(await getLock()).waiters?.length) await setTimeout(50);
  await held.release();
  await standby;
  await (await rival.lock(lockName, { waitMs: 0 })).release();
});

test('a consumer stops when its lock ends', async () => {
  await using client = new OrdoClient(url, { timeoutMs });
  const name = await createTopic(client);
  const lock = await client.lock(name, { ttlMs: timeoutMs });
  const texts: string[] = [];
  const handle = async (message: TopicMessage) => {
    texts.push(message.text);
    await lock.release();
  };
  await assert.rejects(client.consume(name, 'worker', handle, { lock }), { code: 'stale-fencing-token' });
  assert.deepEqual([texts, await getNextOffset(name)], [['a'], 1]);
});

test('a consumer acknowledges exactly the messages whose handler has returned', async () => {
  await using client = new OrdoClient(url, { timeoutMs });
  const name = await createTopic(client);
  await assert.rejects(
    client.consume(name, 'worker', async function* () {}),
    /not acknowledged/,
  );
  assert.equal(await getNextOffset(name), 1);

  const failAtB = async (message: TopicMessage) => assert.notEqual(message.text, 'b');
  await assert.rejects(client.consume(name, 'worker', failAtB), assert.AssertionError);
  assert.equal(await getNextOffset(name), 2);

  const stop = new AbortController();
  const abort = () => stop.abort();
  await assert.rejects(client.consume(name, 'worker', abort, { signal: stop.signal }), { name: 'AbortError' });
  assert.equal(await getNextOffset(name), 3);
});

test('a slow handler does not hold back finished messages', { timeout: timeoutMs }, async () => {
  await using client = new OrdoClient(url, { timeoutMs });
  const name = await createTopic(client);
  const handle = async (message: TopicMessage) => {
    if (message.text === 'a') return;
    while ((await getNextOffset(name)) !== 2) await setTimeout(50);
    throw new Error('Done.');
  };
  await assert.rejects(client.consume(name, 'worker', handle), /Done/);
});

test('only the token and the cluster ID depend on headers', async (context) => {
  const requests: Parameters<Listener>[0][] = [];
  await using client = await connectToFake(context, (request, response) => {
    requests.push(request);
    response.end('{"first":"1"}');
  });
  await client.nextId('a', { idempotencyKey: 'key', fence: { lockName: 'b', token: 7n } });
  const [{ headers, body }] = requests;
  assert.equal(headers.authorization, 'Bearer secret');
  assert.equal(headers['ordo-cluster-id'], healthyCluster.id);
  assert.deepEqual(body, { idempotencyKey: 'key', fence: { lockName: 'b', token: '7' } });
});

test('a call leaves a session that a copy of the process uses', async (context) => {
  for (const failures of [['response-discarded'], ['lost', 'request-number-reused']]) {
    const sessions: { sessionId: string; nonce: string }[] = [];
    await using client = await connectToFake(context, ({ body }, response) => {
      sessions.push(body.session!);
      const failure = failures.shift();
      if (failure === 'lost') response.destroy();
      else if (failure) reject(response, failure);
      else response.end('{"first":"7"}');
    });
    assert.equal(await client.nextId('a'), 7n);
    assert.notEqual(sessions.at(-1)!.sessionId, sessions[0].sessionId);
    assert.equal(sessions[1].nonce, sessions[0].nonce);
  }
});

test('each call reads its nonce from the operating system', async (context) => {
  await using client = await connectToFake(context, ({ body }, response) => {
    response.end(JSON.stringify({ first: body.session?.nonce }));
  });
  assert.notEqual(await client.nextId('a'), await client.nextId('a'));
  context.mock.method(fs, 'readSync', (_: number, bytes: Buffer) => bytes.fill(0xff).length);
  assert.equal(await client.nextId('a'), 2n ** 63n - 1n);
});

test('no call chooses between an old cluster and its restored member', async (context) => {
  // Without timers, the check cannot give up on a busy machine, and it must ask its endpoints concurrently.
  context.mock.method(globalThis, 'setTimeout', () => setInterval(() => {}, timeoutMs).unref());
  let checks = 0;
  const frozen = await listen(context, () => {});
  const restored = await listen(context, (_, response) => {
    checks++;
    response.end(JSON.stringify({ id: randomUUID() }));
  });
  const members = [{ address: frozen }, { address: restored }];
  const old = await listen(context, (_, response) => response.end(JSON.stringify({ ...healthyCluster, members })));
  await using client = new OrdoClient(`${old},${frozen},${restored}`, timeouts);
  const expectRefusal = () => assert.rejects(client.nextId('a'), { code: 'cluster-mismatch' });

  await Promise.all([expectRefusal(), expectRefusal()]);
  await expectRefusal();

  assert.equal(checks, 1);
});

/** Connects to member 1, which passes requests to the listener. Member 2 issues the ID 2, and reports `getStatus`. */
async function connectToPair(context: TestContext, listener: Listener, getStatus: () => object): Promise<OrdoClient> {
  const first = await listen(context, (request, response) => {
    if (request.url!.includes('/cluster')) response.end(JSON.stringify({ ...healthyCluster, responder: 1 }));
    else listener(request, response);
  });
  const second = await listen(context, ({ url }, response) => {
    const status = url!.includes('/cluster') && { ...healthyCluster, responder: 2, ...getStatus() };
    response.end(JSON.stringify(status || { first: '2' }));
  });
  return new OrdoClient(`${first},${second}`, { ...timeouts, clusterId: healthyCluster.id });
}

const afterElection = { leader: 2, term: '10', members: [{ id: 1, term: '9' }] };

test('a write leaves a silent member that the cluster has left', async (context) => {
  const staySilent = () => {};
  for (const status of [afterElection, { leader: null, members: [{ id: 1, role: 'unreachable' }] }]) {
    await using client = await connectToPair(context, staySilent, () => status);
    assert.equal(await client.nextId('a', { idempotencyKey: 'b' }), 2n);
  }
});

test('a write waits for a silent member that the cluster has not left', async (context) => {
  const changes = [
    { leader: null },
    { leader: 1 },
    { term: '9' },
    { members: [{ id: 1 }] },
    { members: [] },
    { backend: { healthy: false } },
    { id: randomUUID() },
  ];
  let held: ServerResponse | undefined;
  const hold: Listener = (_, response) => (held = response);
  await using client = await connectToPair(context, hold, () => {
    const change = held && changes.shift();
    if (!change) held?.end('{"first":"1"}');
    return change ? { ...afterElection, ...change } : {};
  });
  assert.equal(await client.nextId('a', { idempotencyKey: 'b' }), 1n);
});

test('a write leaves a frozen follower before the cluster notices it', async (context) => {
  let isFrozen = false;
  const follower = await listen(context, ({ method }, response) => {
    isFrozen ||= method === 'POST';
    if (!isFrozen) response.end(JSON.stringify({ ...healthyCluster, responder: 1 }));
  });
  const status = { ...healthyCluster, responder: 2, leader: 2, term: '9', members: [{ id: 1, term: '9' }] };
  const leader = await listen(context, (_, response) => response.end(JSON.stringify({ ...status, first: '2' })));
  const options = { timeoutMs, stallTimeoutMs: 2 * timeoutMs, clusterId: healthyCluster.id };
  await using client = new OrdoClient(`${follower},${leader}`, options);

  assert.equal(await client.nextId('a', { idempotencyKey: 'b' }), 2n);
});

test('successful reads do not keep writes at a member with a full disk', async (context) => {
  const serveOnlyReads: Listener = async ({ method }, response) => {
    if (method === 'GET') return response.end('{"entries":[]}');
    await client.listEntries('a').next();
    response.writeHead(503).end(JSON.stringify({ kind: 'unavailable', code: 'unavailable', detail: '' }));
  };
  await using client = await connectToPair(context, serveOnlyReads, () => ({}));
  assert.equal(await client.nextId('a', { idempotencyKey: 'b' }), 2n);
});

test('a failover skips a learner', async (context) => {
  const respondWith = (body: object) =>
    listen(context, (_, response) => response.end(JSON.stringify({ ...healthyCluster, ...body })));
  const members = [
    { address: await respondWith({ first: '1', last: '1' }), learner: true },
    { address: await respondWith({ first: '2', last: '2' }) },
  ];
  await using client = new OrdoClient(await respondWith({ members, backend: { healthy: false } }), timeouts);

  assert.equal(await client.nextId('a', { idempotencyKey: 'k' }), 2n);
});

test('an endpoint that never completes its response does not block a new client', async (context) => {
  const slow = await listen(context, (_, response) => {
    const timer = setInterval(() => response.write(' '), 10).unref();
    response.on('close', () => clearInterval(timer));
  });
  await using client = new OrdoClient(`${url},${slow}`, { timeoutMs });
  assert.equal(await client.nextId(randomUUID()), 1n);
});

test('one dead idle connection discards the others', async (context) => {
  const poolSize = 5;
  const pool = new Map<Socket, ServerResponse>();
  const result = JSON.stringify({ ...healthyCluster, first: '1' });
  let failures = 0;
  const address = await listen(context, ({ socket, method }, response) => {
    if (pool.has(socket)) {
      failures++;
      socket.destroy();
    } else if (method === 'POST' && pool.size < poolSize) {
      pool.set(socket, response);
      if (pool.size === poolSize) pool.forEach((pending) => pending.end(result));
    } else {
      response.setHeader('Connection', 'close').end(result);
    }
  });
  await using client = new OrdoClient(address, timeouts);
  const call = () => client.nextId(randomUUID(), { idempotencyKey: 'key' });
  await Promise.all(Array.from({ length: poolSize }, call));

  await call();

  assert.equal(failures, 1);
});

test('a reader does not mistake the reason for an abort for an outage', async (context) => {
  const controller = new AbortController();
  const { signal } = controller;
  await using client = await connectToFake(context, (request, response) => {
    if (request.url!.includes('wait=')) controller.abort(new OrdoUnavailableError('Another task failed.'));
    else response.end('{"messages":[]}');
  });
  context.mock.method(process, 'emitWarning', assert.fail);
  await assert.rejects(client.watch('a', { signal }).next(), (error) => error === signal.reason);
});

test('an acquisition that is aborted as its grant arrives leaves no lock', async (context) => {
  await using client = new OrdoClient(url, timeouts);
  const name = randomUUID();
  const controller = new AbortController();
  const onResponse = ({ request, response }: any) => {
    if (request.path.includes('/acquire')) response.on('end', () => queueMicrotask(() => controller.abort()));
  };
  subscribe('http.client.response.finish', onResponse);
  context.after(() => unsubscribe('http.client.response.finish', onResponse));

  await assert.rejects(client.lock(name, { ttlMs: timeoutMs, signal: controller.signal }), { name: 'AbortError' });

  await using _held = await client.lock(name, { ttlMs: timeoutMs, waitMs: 0 });
});

test('an error of the token function passes through a release', async (context) => {
  const address = await listen(context, (_, response) =>
    response.end(JSON.stringify({ ...healthyCluster, token: '1' })),
  );
  const token = context.mock.fn((): string => 'secret');
  await using client = new OrdoClient(address, { ...timeouts, token });
  const held = await client.lock('a', { ttlMs: timeoutMs });
  token.mock.mockImplementation(() => assert.fail('The vault is sealed.'));
  await assert.rejects(held.release(), { message: 'The vault is sealed.' });
  assert.equal(held.isHeld, false);
});

test('a token file is read again, and its last token is kept', async (context) => {
  const { tokenFile, replaceToken } = createTokenFile(context);
  const tokens = new Set<string | undefined>();
  const address = await listen(context, ({ headers }, response) => {
    tokens.add(headers.authorization);
    response.end(JSON.stringify({ ...healthyCluster, first: '1' }));
  });
  await using client = new OrdoClient(address, { ...timeouts, tokenFile });
  for (const change of [() => replaceToken('b'), () => fs.writeFileSync(tokenFile, ''), () => fs.rmSync(tokenFile)]) {
    change();
    await client.nextId('a');
  }
  assert.deepEqual([...tokens], ['Bearer b']);
});

test('the token of a file needs TLS except on loopback', (context) => {
  const { tokenFile } = createTokenFile(context);
  assert.throws(() => new OrdoClient('ordo1:7410', { tokenFile }), /without TLS/);
});

test('a write and a long poll are repeated unchanged with a new token', async (context) => {
  const { tokenFile, replaceToken } = createTokenFile(context);
  const requests: { url?: string; body: object }[] = [];
  const revoked = new Set<string | undefined>();
  const address = await listen(context, ({ url, body, headers }, response) => {
    const isWatched = /next|grant/.test(url!);
    if (isWatched && requests.push({ url, body }) % 2 === 1) {
      revoked.add(headers.authorization);
      replaceToken(randomUUID());
    }
    if (revoked.has(headers.authorization)) reject(response, 'unauthenticated');
    else response.end(JSON.stringify(isWatched ? { first: '1', token: '7' } : healthyCluster));
  });
  await using client = new OrdoClient(address, { ...timeouts, tokenFile });

  assert.equal(await client.nextId('a'), 1n);
  await using held = await client.lock('a', { ttlMs: 3_600_000 });

  assert.equal(held.fence.token, 7n);
  assert.deepEqual(requests, [requests[0], requests[0], requests[2], requests[2]]);
});

test('a rejection is reported if no token works', async (context) => {
  const listener = context.mock.fn<Listener>((_, response) => reject(response, 'unauthenticated'));
  const address = await listen(context, listener);
  for (const [token, attempts] of [
    ['secret', 1],
    [() => randomUUID(), 4],
  ] as const) {
    listener.mock.resetCalls();
    await using client = new OrdoClient(address, { ...timeouts, token });
    await assert.rejects(client.nextId('a'), { code: 'unauthenticated' });
    assert.equal(listener.mock.callCount(), attempts);
  }
});

test('an error keeps its meaning in another process', () => {
  const error = new OrdoOutcomeUnknownError('No response.');
  const message = 'outcome-unknown: No response.';
  assert.equal(structuredClone(error).message, message);
  assert.deepEqual(JSON.parse(JSON.stringify(error)), { name: error.name, code: 'outcome-unknown', message });
});

test('a reader can require that its topic exists', async () => {
  await using client = new OrdoClient(url, { timeoutMs });
  const options = { mustExist: true };
  await assert.rejects(client.watch(randomUUID(), options).next(), { code: 'topic-not-found' });
  await assert.rejects(client.consume(randomUUID(), 'worker', String, options), { code: 'topic-not-found' });
});

test('the package runs as CommonJS in another realm, as in Jest, and leaves no timer', async () => {
  const timers = { setTimeout: globalThis.setTimeout, clearTimeout, setImmediate };
  const parsingContext = createContext({ ...timers, AbortController, AbortSignal, Buffer, URL, performance, process });
  const modules = new Map<string, object>();
  function load(name: string, parent: string): any {
    const require = createRequire(parent);
    if (isBuiltin(name)) return require(name);
    const file = require.resolve(name);
    if (!modules.has(file)) {
      modules.set(file, {});
      const run = compileFunction(fs.readFileSync(file, 'utf8'), ['exports', 'require'], { parsingContext });
      run(modules.get(file), (dependency: string) => load(dependency, file));
    }
    return modules.get(file);
  }
  const ordo = load('ordo-client', import.meta.url);
  const client: OrdoClient = new ordo.OrdoClient(url, { timeoutMs });

  await assert.rejects(client.nextId(randomUUID(), { mustExist: true }), ordo.OrdoRejectedError);
  const { fence, lost } = await client.lock(randomUUID(), { ttlMs: timeoutMs });
  assert.equal(await client.publish(randomUUID(), new Uint8Array(1), { fence, signal: lost, headers: { a: 'b' } }), 1n);
  await client[Symbol.asyncDispose]();

  assert.ok(!process.getActiveResourcesInfo().includes('Timeout'));
});
