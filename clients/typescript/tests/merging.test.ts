// Tests how merged calls fail. Fake members let each test decide when and how a request ends.
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { EventEmitter, on, once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { test, type TestContext } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { OrdoClient, OrdoRejectedError } from 'ordo-client';
import { connectToFake, healthyCluster, listen, reject, timeoutMs, timeouts, type Body } from './fakes.js';

interface Received {
  path: string;
  body: Body;
  response: ServerResponse;
}

const date = '2026-12-31';

/** Returns a client, and a function that waits for its next request for numbers. */
async function connect(context: TestContext) {
  const member = new EventEmitter();
  const requests = on(member, 'request');
  const client = await connectToFake(context, ({ url, body }, response) =>
    member.emit('request', { path: url!.split('?')[0], body, response }),
  );
  const receive = async (): Promise<Received> => (await requests.next()).value[0];
  return { client, receive };
}

function range(first: number, last = first): object {
  return { first: String(first), last: String(last) };
}

function answer({ response }: Received, body: object): void {
  response.end(JSON.stringify(body));
}

function answerUnavailable({ response }: Received): void {
  response.writeHead(503).end(JSON.stringify({ kind: 'unavailable', code: 'unavailable', detail: '' }));
}

function answerMissingRoute({ response }: Received): void {
  response.writeHead(404).end(JSON.stringify({ kind: 'rejected', code: 'invalid', detail: '' }));
}

/** Returns the result of each call, or else the code or name of its error. */
function settle(...calls: Promise<unknown>[]): Promise<unknown[]> {
  return Promise.all(
    calls.map((call) => call.catch((error) => (error.name === 'AbortError' ? 'aborted' : error.code))),
  );
}

test('callers that arrive during a request share the next one', async (context) => {
  const { client, receive } = await connect(context);
  const first = client.nextId('a');
  const lone = await receive();
  const results = settle(first, client.nextId('a'), client.nextId('a'));
  answer(lone, range(1));
  const merged = await receive();
  answer(merged, { ...range(11, 21), step: '10' });

  assert.deepEqual([lone.body.count, merged.body.count], [undefined, 2]);
  assert.deepEqual(await results, [1n, 11n, 21n]);
});

test('calls with other conditions do not share a request', async (context) => {
  const { client, receive } = await connect(context);
  const fences = [1n, 2n].map((token) => ({ fence: { lockName: 'b', token } }));
  const conditions = [
    {},
    { mustExist: true },
    ...fences,
    ...fences.map((fence) => ({ ...fence, idempotencyKey: 'k' })),
  ];
  const results = settle(...conditions.map((options) => client.nextId('a', options)));
  for (const request of await Promise.all(conditions.map(receive))) answer(request, range(1));
  assert.deepEqual(await results, [1n, 1n, 1n, 1n, 1n, 1n]);
});

test('a caller that aborts before its request is sent takes no ID', async (context) => {
  const { client, receive } = await connect(context);
  const controller = new AbortController();
  const results = settle(client.nextId('a'), client.nextId('a', { signal: controller.signal }), client.nextId('a'));
  controller.abort();
  const request = await receive();
  answer(request, range(1, 2));

  assert.equal(request.body.count, 2);
  assert.deepEqual(await results, [1n, 'aborted', 2n]);
});

test('a batch keeps a caller that has left only while its outcome is unknown', async (context) => {
  for (const isLost of [true, false]) {
    const { client, receive } = await connect(context);
    const controller = new AbortController();
    const results = settle(client.nextId('a'), client.nextId('a', { signal: controller.signal }), client.nextId('a'));
    const first = await receive();
    controller.abort();
    if (isLost) first.response.destroy();
    else answerUnavailable(first);
    const retry = await receive();
    answer(retry, range(1, retry.body.count));

    assert.deepEqual(retry.body, { ...first.body, count: isLost ? 3 : 2 });
    assert.deepEqual(await results, [1n, 'outcome-unknown', isLost ? 3n : 2n]);
  }
});

test('a caller times out alone', async (context) => {
  let now = Math.ceil(performance.now());
  context.mock.method(performance, 'now', () => now);
  const { client, receive } = await connect(context);
  const blocker = client.nextId('a');
  const blocking = await receive();
  const early = client.nextId('a');
  now += timeoutMs / 2;
  const late = client.nextId('a');
  // Unlike a result, this failure does not restart the timeouts of the calls behind it.
  blocking.response.writeHead(503).end();
  now += timeoutMs / 2 - 2;
  await assert.rejects(blocker, { code: 'outcome-unknown' });
  const merged = await receive();

  now += 2;

  await assert.rejects(early, { code: 'outcome-unknown' });
  answer(merged, range(1, 2));
  assert.equal(await late, 2n);
});

test('a batch is split in order if the cluster may accept a part', async (context) => {
  const { client, receive } = await connect(context);
  const results = settle(client.nextId('a'), client.nextId('a'));
  reject((await receive()).response, 'exhausted');
  answer(await receive(), range(7));
  reject((await receive()).response, 'exhausted');
  assert.deepEqual(await results, [7n, 'exhausted']);
});

test('a batch with an unknown outcome is not split', async (context) => {
  const { client, receive } = await connect(context);
  const results = settle(client.nextId('a'), client.nextId('a'));
  (await receive()).response.destroy();
  reject((await receive()).response, 'quota-exceeded');
  assert.deepEqual(await results, ['outcome-unknown', 'outcome-unknown']);
});

test('each caller gets its own error object', async (context) => {
  const { client, receive } = await connect(context);
  const calls = [1, 2].map(() => client.nextId('a').catch((error) => error));
  reject((await receive()).response, 'forbidden');
  const [first, second] = await Promise.all(calls);

  assert.ok(second instanceof OrdoRejectedError);
  assert.notEqual(first, second);
  assert.deepEqual(first, second);
});

test('nobody gets a share of a reply that has the wrong size', async (context) => {
  const { client, receive } = await connect(context);
  const next = { ...range(1), numbers: ['R1'] };
  const cases: [() => Promise<unknown>, object][] = [
    [() => client.nextId('a'), range(1)],
    [() => client.nextId('a'), range(1, 3)],
    [() => client.nextId('a'), { ...range(1), step: '0' }],
    [() => client.nextId('a'), {}],
    [() => client.nextNumber('a', date), { results: [{ next }] }],
    [() => client.nextNumber('a', date), { results: [{ next }, null] }],
    [() => client.nextNumber('a', date), { results: [{ next }, { next: range(2) }] }],
    [() => client.nextNumber('a', date), { results: [{ next }, { next: { ...next, last: '2' } }] }],
  ];
  for (const [call, reply] of cases) {
    const results = settle(call(), call());
    answer(await receive(), reply);
    assert.deepEqual(await results, ['outcome-unknown', 'outcome-unknown']);
  }
});

test('a problem in the reply to a retried group is final only in a session', async (context) => {
  const { client, receive } = await connect(context);
  for (const [problem, idempotencyKey, expected] of [
    [{ kind: 'rejected', code: 'period-closed' }, undefined, 'period-closed'],
    [{ kind: 'rejected', code: 'period-closed' }, 'key', 'outcome-unknown'],
    [{ kind: 'outcome-unknown', code: 'response-discarded' }, undefined, 'outcome-unknown'],
  ] as const) {
    const call = async () => (await client.nextNumber('a', date, { idempotencyKey })).number;
    const results = settle(call(), call());
    (await receive()).response.destroy();
    const parts = [{ problem: { ...problem, detail: '' } }, { next: { ...range(1), numbers: ['R1'] } }];
    answer(await receive(), { results: parts });
    assert.deepEqual(await results, [expected, 'R1']);
  }
});

test('a member without the route for groups gets the calls singly', async (context) => {
  const { client, receive } = await connect(context);
  for (const isFirstBurst of [true, false]) {
    const results = settle(...['1', '2'].map((idempotencyKey) => client.nextId('a', { idempotencyKey })));
    if (isFirstBurst) answerMissingRoute(await receive());
    for (const request of [await receive(), await receive()]) {
      assert.equal(request.path, '/v1/sequences/a/next');
      answer(request, range(Number(request.body.idempotencyKey)));
    }
    assert.deepEqual(await results, [1n, 2n]);
  }
});

test('a group with an unknown outcome waits for a member that has its route', async (context) => {
  const { client, receive } = await connect(context);
  const results = settle(...[1, 2].map(async () => (await client.nextNumber('a', date)).number));
  const first = await receive();
  first.response.destroy();
  answerMissingRoute(await receive());
  const retry = await receive();
  answer(retry, { results: [1, 2].map((id) => ({ next: { ...range(id), numbers: [`R${id}`] } })) });

  assert.deepEqual([retry.path, retry.body], ['/v1/sequences/a/next-group', first.body]);
  assert.deepEqual(await results, ['R1', 'R2']);
});

test('the keyed calls of a lost group are sent singly without its route, and stay in doubt', async (context) => {
  const { client, receive } = await connect(context);
  const results = settle(...['1', '2'].map((idempotencyKey) => client.nextId('a', { idempotencyKey })));
  (await receive()).response.destroy();
  answerMissingRoute(await receive());
  for (const request of [await receive(), await receive()]) {
    assert.equal(request.path, '/v1/sequences/a/next');
    if (request.body.idempotencyKey === '1') answer(request, range(1));
    else reject(request.response, 'forbidden');
  }
  assert.deepEqual(await results, [1n, 'outcome-unknown']);
});

test('each call has the token of its own context', async (context) => {
  const tokens: Record<string, string | undefined> = {};
  const address = await listen(context, ({ body, headers }, response) => {
    if (body.idempotencyKey) tokens[body.idempotencyKey] = headers.authorization;
    response.end(JSON.stringify({ ...healthyCluster, ...range(1) }));
  });
  const user = new AsyncLocalStorage<string>();
  const client = new OrdoClient(address, { ...timeouts, token: () => user.getStore()! });
  await Promise.all(['a', 'b'].map((name) => user.run(name, () => client.nextId('a', { idempotencyKey: name }))));
  assert.deepEqual(tokens, { a: 'Bearer a', b: 'Bearer b' });
});

test('a closed client does not send the calls that still wait', async (context) => {
  const { client, receive } = await connect(context);
  const first = client.nextId('a');
  const request = await receive();
  const waiting = assert.rejects(client.nextId('a'), /client is closed/);
  reject(request.response, 'forbidden');
  await assert.rejects(first, { code: 'forbidden' });
  await client.close();
  await waiting;
});

test('a call does not wait beyond its timeout while a later one creates the session', async (context) => {
  let now = Math.ceil(performance.now());
  context.mock.method(performance, 'now', () => now);
  const member = new EventEmitter();
  const address = await listen(context, ({ url }, response) => {
    if (url!.includes('/cluster')) response.end(JSON.stringify(healthyCluster));
    else member.emit('creation', response);
  });
  const client = new OrdoClient(address, timeouts);
  const controller = new AbortController();
  const first = client.nextId('a');
  const [creation] = await once(member, 'creation');
  now += 100;
  const second = client.nextId('a');
  now += timeoutMs / 2;
  const later = settle(client.nextId('b', { signal: controller.signal }));
  now += timeoutMs / 2 - 100;
  creation.writeHead(503).end(JSON.stringify({ kind: 'unavailable', code: 'unavailable', detail: 'No leader.' }));

  await Promise.all([first, second].map((call) => assert.rejects(call, { code: 'unavailable', message: /No leader/ })));
  controller.abort();
  assert.deepEqual(await later, ['aborted']);
});

test('a caller without an attempt learns why the batch before it failed', async (context) => {
  let now = Math.ceil(performance.now());
  context.mock.method(performance, 'now', () => now);
  const { client, receive } = await connect(context);
  const first = client.nextId('a');
  const { response } = await receive();
  const calls = [first, client.nextId('a'), client.nextId('a')];
  now += timeoutMs;
  response.writeHead(503).end(JSON.stringify({ kind: 'unavailable', code: 'unavailable', detail: 'No leader.' }));
  await Promise.all(calls.map((call) => assert.rejects(call, { code: 'unavailable', message: /No leader/ })));
});

/** Occupies some of the 64 turns of a new client. Only the timers of later calls follow the fake clock. */
async function connectWithBusyTurns(context: TestContext, count: number) {
  let now = Math.ceil(performance.now());
  context.mock.method(performance, 'now', () => now);
  const { client, receive } = await connect(context);
  const calls = Array.from({ length: count }, (_, index) => client.nextId(`s${index}`));
  const requests = await Promise.all(calls.map(receive));
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const advance = async (milliseconds: number) => {
    now += milliseconds;
    context.mock.timers.tick(milliseconds);
    await setImmediate();
  };
  const finish = async () => {
    context.mock.timers.reset();
    for (const request of requests) answer(request, range(1));
    await Promise.all(calls);
  };
  return { client, receive, advance, finish };
}

test('a call that is sent singly waits for its turn only until its timeout', async (context) => {
  const { client, advance, finish } = await connectWithBusyTurns(context, 64);
  const results = settle(client.nextRange('a', 2));
  await advance(timeoutMs);
  await finish();
  assert.deepEqual(await results, ['unavailable']);
});

test('a success restarts the timeout of a call that waits for its turn', async (context) => {
  const { client, receive, advance, finish } = await connectWithBusyTurns(context, 63);
  const results = settle(...[1, 2, 3].map(async () => (await client.nextRange('a', 2)).first));
  for (const first of [1, 3, 5]) {
    const request = await receive();
    await advance(timeoutMs / 2);
    answer(request, range(first, first + 1));
  }
  assert.deepEqual(await results, [1n, 3n, 5n]);
  await finish();
});
