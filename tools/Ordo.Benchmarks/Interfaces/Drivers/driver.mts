// Times slices through the TypeScript client. ScriptDriver.cs describes the protocol.
import { createInterface } from 'node:readline';
import { OrdoClient } from 'ordo-client';

interface Settings {
  connection: string;
  ca: string | null;
  date: string;
  pool: string;
}

interface Slice {
  feature: 'ids' | 'keys' | 'numbers' | 'publishing' | 'consuming' | 'locks';
  name: string;
  callers: number;
  size: number;
  inputLength: number;
  seconds: number;
}

const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const { connection, ca, date, pool } = JSON.parse((await lines.next()).value) as Settings;
await using client = new OrdoClient(connection, { caCertificate: ca ?? undefined });

/** Returns the same text as Inputs.GetText. */
function getText({ inputLength }: Slice, index: number): string {
  const start = (index * 7919) % (pool.length / 2);
  return pool.slice(start, start + inputLength - 8) + index.toString(16).padStart(8, '0');
}

async function consume({ name, size }: Slice, index: number): Promise<bigint> {
  const lastMessage = new Error('This is the last message.');
  let count = 0;
  let offset = 0n;
  try {
    await client.consume(name, `consumer-${index}`, (message) => {
      offset = message.offset;
      if (++count === size) throw lastMessage;
    });
  } catch (error) {
    if (error !== lastMessage) throw error;
  }
  return offset;
}

async function call(slice: Slice, caller: number, index: number): Promise<bigint> {
  switch (slice.feature) {
    case 'ids':
      return client.nextId(slice.name);
    case 'keys':
      return client.nextId(slice.name, { idempotencyKey: getText(slice, index) });
    case 'numbers':
      return (await client.nextNumber(slice.name, date, { idempotencyKey: getText(slice, index) })).id;
    case 'publishing':
      return client.publish(slice.name, getText(slice, index));
    case 'consuming':
      return consume(slice, index);
    case 'locks': {
      await using held = await client.lock(`${slice.name}-${caller}`);
      return held.fence.token;
    }
  }
}

for await (const line of lines) {
  const slice = JSON.parse(line) as Slice;
  const results: bigint[] = [];
  const start = performance.now();
  const getSeconds = () => (performance.now() - start) / 1000;
  let nextIndex = 0;
  const repeat = async (caller: number) => {
    do {
      results.push(await call(slice, caller, nextIndex++));
    } while (getSeconds() < slice.seconds);
  };
  await Promise.all(Array.from({ length: slice.callers }, (_, caller) => repeat(caller)));
  console.log(JSON.stringify({ seconds: getSeconds(), results: results.map(String) }));
}
