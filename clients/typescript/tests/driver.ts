// Runs the commands of the conformance suite, which tests/Ordo.ClientDriver defines.
// The fault injector also uses `burst`, which its class ClientDriver describes.
import { subscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import type { ClientRequest } from 'node:http';
import { createInterface } from 'node:readline';
import { OrdoClient, OrdoError, OrdoRejectedError, type HeldLock, type TopicMessage } from 'ordo-client';

let client: OrdoClient;
let held: HeldLock;
let postCount = 0;

subscribe('http.client.request.start', (message) => {
  if ((message as { request: ClientRequest }).request.method === 'POST') postCount++;
});

const toMs = (seconds: string) => Number(seconds) * 1000;

const format = ({ offset, data, headers }: TopicMessage) =>
  `${offset}:${Buffer.from(data).toString('hex')}:${headers.from}`;

async function take(messages: AsyncIterable<TopicMessage>, count: string): Promise<string> {
  const texts = [];
  for await (const message of messages) {
    texts.push(format(message));
    if (texts.length === Number(count)) break;
  }
  return texts.join(' ');
}

/** The handler fails at the last message, which therefore is not acknowledged. */
async function consume(topic: string, count: string): Promise<string> {
  const texts: string[] = [];
  const enough = new Error('Enough messages.');
  try {
    await client.consume(topic, 'worker', (message) => {
      texts.push(format(message));
      if (texts.length === Number(count)) throw enough;
    });
  } catch (error) {
    if (error !== enough) throw error;
  }
  return texts.join(' ');
}

const commands: Record<string, (...words: string[]) => unknown> = {
  connect(connectionString, timeout, stallTimeout, caCertificate, certificate, certificateKey) {
    const timeouts = { timeoutMs: toMs(timeout), stallTimeoutMs: toMs(stallTimeout) };
    client = new OrdoClient(connectionString, { ...timeouts, caCertificate, certificate, certificateKey });
  },
  id: (name, idempotencyKey) => client.nextId(name, { idempotencyKey }),
  'existing-id': (name) => client.nextId(name, { mustExist: true }),
  async ids(name, count) {
    const ids = await Promise.all(Array.from({ length: Number(count) }, () => client.nextId(name)));
    ids.sort((a, b) => Number(a - b));
    return `${new Set(ids).size} ${ids[0]} ${ids.at(-1)}`;
  },
  async burst(...words) {
    postCount = 0;
    const results = await Promise.all(words.join(' ').split(' | ').map(respond));
    return [postCount, ...results].join(' | ');
  },
  async range(name, count) {
    const { first, last, step } = await client.nextRange(name, Number(count));
    return `${first} ${last} ${step}`;
  },
  async number(name, date, reference, idempotencyKey) {
    const issued = await client.nextNumber(name, date, { reference, idempotencyKey });
    return `${issued.number} ${issued.id} ${issued.date}`;
  },
  async numbers(name, date, count) {
    const issued = await client.nextNumbers(name, date, Number(count));
    return issued.map(({ number, id }) => `${number}:${id}`).join(' ');
  },
  void: (name, number, reason) => client.voidNumber(name, number, reason),
  async register(name, reference) {
    const texts = [];
    for await (const entry of client.listEntries(name, { reference })) {
      texts.push(`${entry.kind}:${entry.voidReason ?? entry.reference ?? entry.lastId ?? entry.number}`);
    }
    return texts.join(' ');
  },
  publish: (topic, data) => client.publish(topic, Buffer.from(data, 'hex'), { headers: { from: 'Zoë' } }),
  'existing-publish': (topic) => client.publish(topic, Buffer.of(0), { mustExist: true }),
  watch: (topic, count) => take(client.watch(topic), count),
  consume,
  async lock(name, ttl, wait) {
    held = await client.lock(name, { ttlMs: toMs(ttl), waitMs: toMs(wait) });
  },
  'fenced-id': (name) => client.nextId(name, { fence: held.fence }),
  'is-held': () => (held.isHeld ? 'held' : 'lost'),
  async 'wait-lost'() {
    if (!held.lost.aborted) await once(held.lost, 'abort');
  },
  release: () => held.release(),
};

async function respond(line: string): Promise<string> {
  const [verb, ...words] = line.trim().split(' ');
  try {
    return String((await commands[verb](...words)) ?? 'ok');
  } catch (error) {
    if (!(error instanceof OrdoError || error instanceof RangeError)) throw error;
    console.error(error.message);
    const code = error instanceof OrdoError ? error.code : 'invalid-argument';
    return error instanceof OrdoRejectedError ? `rejected ${code}` : code;
  }
}

for await (const line of createInterface(process.stdin)) {
  console.log(await respond(line));
}
