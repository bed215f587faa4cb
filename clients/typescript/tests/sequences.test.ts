import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';
import { OrdoClient, type SequenceOptions } from 'ordo-client';
import { listen, timeouts, url } from './fakes.js';

test('a sequence is created, read, deleted and purged', async () => {
  await using client = new OrdoClient(url, timeouts);
  const name = randomUUID();
  const options = { start: 2n ** 60n + 1n, step: 10n, keyRetentionMs: 1500 };
  assert.equal(await client.getSequence(name), undefined);
  assert.equal(await client.deleteSequence(name), false);

  assert.equal((await client.createSequence(name, options)).alreadyExisted, false);
  assert.equal((await client.createSequence(name, options)).alreadyExisted, true);
  await assert.rejects(client.createSequence(name), { code: 'configuration-mismatch' });
  await client.nextRange(name, 2);
  const { start, step, keyRetentionMs, lastId } = (await client.getSequence(name))!;
  assert.deepEqual({ start, step, keyRetentionMs, lastId }, { ...options, lastId: options.start + 10n });

  assert.equal(await client.deleteSequence(name), true);
  assert.equal(await client.getSequence(name), undefined);
  assert.equal(await client.deleteSequence(name), false);
  await assert.rejects(client.nextId(name), { code: 'sequence-deleted' });
  assert.equal(await client.deleteSequence(name, { purge: true }), true);
  assert.equal(await client.nextId(name), 1n);
});

test('a sequence for document numbers keeps its settings and its entries', async () => {
  await using client = new OrdoClient(url, timeouts);
  const name = randomUUID();
  const options = {
    format: 'R{yyyy}-{id}',
    period: 'year',
    yearStart: '07-01',
    chronological: true,
    maxLength: 20,
  } as const;
  await client.createSequence(name, { ...options, periodStartIds: { 2026: 17n } });
  await client.nextNumber(name, '2026-12-31');

  const { format, period, yearStart, chronological, maxLength, lastNumber } = (await client.getSequence(name))!;

  assert.deepEqual({ format, period, yearStart, chronological, maxLength }, options);
  assert.equal(lastNumber, 'R2026-17');
  await assert.rejects(client.deleteSequence(name), { code: 'not-empty' });
});

test('a stale fence keeps a sequence from being created or deleted', async () => {
  await using client = new OrdoClient(url, timeouts);
  const name = randomUUID();
  const fence = { lockName: name, token: 1n };
  await assert.rejects(client.createSequence(name, { fence }), { code: 'stale-fencing-token' });
  await client.createSequence(name);
  await assert.rejects(client.deleteSequence(name, { fence }), { code: 'stale-fencing-token' });
});

test('a retried deletion does not delete a sequence that was created again', async (context) => {
  await using other = new OrdoClient(url, timeouts);
  const name = randomUUID();
  await other.createSequence(name);
  let isFirstDeletion = true;
  const proxy = await listen(context, async ({ method, url: path, body }, response) => {
    const content = method === 'GET' ? {} : { body: JSON.stringify(body) };
    const reply = await fetch(url + path, { method, headers: { 'Content-Type': 'application/json' }, ...content });
    if (method === 'DELETE' && isFirstDeletion) {
      isFirstDeletion = false;
      await other.createSequence(name, { start: 100n });
      response.destroy();
    } else {
      response.writeHead(reply.status).end(await reply.text());
    }
  });
  await using client = new OrdoClient(proxy, timeouts);

  assert.equal(await client.deleteSequence(name), true);

  assert.equal((await other.getSequence(name))?.start, 100n);
});

test('an error names the invalid setting of a sequence', async () => {
  await using client = new OrdoClient(url, timeouts);
  const settings = { start: 1, step: 0n, keyRetentionMs: 1, period: 'decade', periodStartIds: { 2026: 1 }, format: '' };
  for (const [setting, value] of Object.entries(settings)) {
    const options = { [setting]: value } as SequenceOptions;
    await assert.rejects(client.createSequence('a', options), { message: new RegExp(`^Invalid ${setting}`) });
  }
});
