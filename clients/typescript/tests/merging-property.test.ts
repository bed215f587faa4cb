// Merging is invisible. Two sets of names get the same random calls, one in bursts and the other one after another.
import assert from 'node:assert/strict';
import { createHash, randomUUID } from 'node:crypto';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { test } from 'node:test';
import { OrdoClient, OrdoRejectedError } from 'ordo-client';
import { timeouts, url } from './fakes.js';

/** Makes a call for a name that starts with the prefix. */
type Call = (client: OrdoClient, prefix: string) => Promise<unknown>;

const seed = process.env.ORDO_TEST_SEED ?? '1';
const dates = ['2025-06-01', '2026-06-01', '2026-05-01', '2027-01-01'];
let drawCount = 0;

/** Returns a whole number from 0 to just below the limit. */
function draw(limit: number): number {
  return createHash('sha256').update(`${seed} ${drawCount++}`).digest().readUInt32BE() % limit;
}

function pick<T>(values: T[]): T {
  return values[draw(values.length)];
}

/** Returns the name of a kind of call, and a function that creates random calls of that kind. */
function pickKind(burst: number): [string, (count: number) => Call] {
  const hasKeys = draw(2) === 0;
  const mustExist = draw(4) === 0;
  const pickKey = () => (hasKeys ? `${Math.floor(burst / 4)}-${draw(150)}` : undefined);

  const requestIds = (name: string) => (count: number) => {
    const options = { mustExist, idempotencyKey: pickKey() };
    const call: Call = (client, prefix) =>
      count === 0 ? client.nextId(prefix + name, options) : client.nextRange(prefix + name, count, options);
    return call;
  };
  const requestNumbers = (name: string) => (count: number) => {
    const date = pick(dates);
    const reference = pick([undefined, 'order 1', 'order 2']);
    const options = { series: pick(['A', 'A', 'B', 'B', undefined]), reference, idempotencyKey: pickKey() };
    const call: Call = (client, prefix) =>
      count === 0
        ? client.nextNumber(prefix + name, date, options)
        : client.nextNumbers(prefix + name, date, count, options);
    return call;
  };
  const publish = (name: string) => (count: number) => {
    const data = Buffer.alloc(count > 1 ? 5000 : pick([0, 1, 10, 2000]), draw(256));
    const options = { mustExist, contentType: pick(['', 'a/b']), headers: pick([undefined, { n: `${draw(1000)}` }]) };
    const call: Call = (client, prefix) => client.publish(prefix + name, data, options);
    return call;
  };

  const [names, create] = pick([
    [['steps', 'steps', 'last', `new-${burst}`, 'invoices'], requestIds],
    [['invoices', 'invoices', 'ordered', 'steps'], requestNumbers],
    [['events', 'events', `topic-${burst}`], publish],
  ] as [string[], typeof publish][]);
  const name = pick(names);
  return [name, create(name)];
}

async function createNames(client: OrdoClient): Promise<string> {
  const prefix = `${randomUUID()}.`;
  const yearly = { format: '{series}-{yyyy}-{id:000}', period: 'year' } as const;
  await client.createSequence(`${prefix}steps`, { start: 0n, step: 10n });
  await client.createSequence(`${prefix}last`, { start: 2n ** 63n - 20n });
  await client.createSequence(`${prefix}invoices`, yearly);
  await client.createSequence(`${prefix}ordered`, { ...yearly, chronological: true });
  const closing = await fetch(`${url}/v1/sequences/${prefix}invoices/periods/2025/close`, { method: 'POST' });
  assert.ok(closing.ok, await closing.text());
  await client.publish(`${prefix}events`, 'first');
  return prefix;
}

async function describe(call: Call, client: OrdoClient, prefix: string): Promise<unknown> {
  try {
    return await call(client, prefix);
  } catch (error) {
    if (!(error instanceof OrdoRejectedError)) throw error;
    return { ...error.toJSON(), message: error.message.replaceAll(prefix, '') };
  }
}

async function describeStoredData(client: OrdoClient, prefix: string): Promise<object[]> {
  const items: object[] = [];
  for (const name of ['invoices', 'ordered']) {
    for await (const entry of client.listEntries(prefix + name)) items.push({ ...entry, createdAt: undefined });
  }
  const lastOffset = await client.publish(`${prefix}events`, 'last');
  for await (const { offset, data, contentType, headers } of client.watch(`${prefix}events`)) {
    items.push({ offset, data, contentType, headers });
    if (offset === lastOffset) break;
  }
  return items;
}

test(`merged calls have the results of separate calls in every field (ORDO_TEST_SEED=${seed})`, async (context) => {
  await using client = new OrdoClient(url, timeouts);
  const merged = await createNames(client);
  const separate = await createNames(client);
  let callCount = 0;
  let requestCount = 0;
  const countRequest = (message: unknown) => {
    if ((message as { request: { path: string } }).request.path.includes(merged)) requestCount++;
  };
  subscribe('http.client.request.start', countRequest);
  context.after(() => unsubscribe('http.client.request.start', countRequest));

  const compare = async (calls: Call[]) => {
    callCount += calls.length;
    const results = await Promise.all(calls.map((call) => describe(call, client, merged)));
    for (const [index, call] of calls.entries()) {
      assert.deepEqual(results[index], await describe(call, client, separate));
    }
  };
  for (let burst = 0; burst < 20; burst++) {
    // Only calls that can be merged with each other keep their order, so each name gets one kind of call at a time.
    const kinds = [...new Map(Array.from({ length: 1 + draw(3) }, () => pickKind(burst))).values()];
    // The count 0 stands for the method that returns a single value.
    await compare(Array.from({ length: 1 + draw(100) }, () => pick(kinds)(draw(2))));
    await compare([pick(kinds)(3)]);
  }

  assert.ok(requestCount > 0 && requestCount < callCount / 2, `${requestCount} requests for ${callCount} calls`);
  assert.deepEqual(await describeStoredData(client, merged), await describeStoredData(client, separate));
});
