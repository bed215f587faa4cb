// Requests IDs from Ordo singly, as a range, with an idempotency key, and in bulk. Usage: node next.js [COUNT]
const grpc = require('@grpc/grpc-js');
const { loadSync } = require('@grpc/proto-loader');
const { setTimeout: pause } = require('node:timers/promises');

// IDs use BigInt because they can exceed the exact range of Number. The loader returns 64-bit fields as strings.
const { ordo } = grpc.loadPackageDefinition(
  loadSync(['ordo/v1/sequences.proto', 'ordo/v1/sessions.proto'], {
    includeDirs: [process.env.ORDO_PROTO ?? 'proto'],
    keepCase: true,
    longs: String,
    defaults: true,
  }),
);

const members = (process.env.ORDO_SERVER ?? '127.0.0.1:7410,127.0.0.1:7420,127.0.0.1:7430').split(',');
const connect = Service => members.map(member => new Service(member, grpc.credentials.createInsecure()));
const sequences = connect(ordo.v1.SequenceService);
const sessions = connect(ordo.v1.SessionService);
const LIMIT_MS = 10_000; // The time limit for retries.
const CALL_MS = 8000; // The timeout of one attempt. A member responds within 5 s.
const WINDOW = 1000; // The limit for pending requests. A session allows 1,024.

class Rejected extends Error {} // The request had no effect, and a retry would fail too.
class Unavailable extends Error {} // The request had no effect, so it is safe to retry.
class OutcomeUnknown extends Error {} // The request may have taken effect. Retry with the same key.

const nameOf = code => Object.keys(grpc.status).find(name => grpc.status[name] === code);

/** Tries the members in turn. After an unknown outcome, retries only a repeatable request. */
async function call(stubs, method, request, repeatable) {
  const until = Date.now() + LIMIT_MS;
  let failure,
    inDoubt = false;
  for (let attempt = 0; Date.now() < until; attempt++) {
    try {
      const deadline = Date.now() + CALL_MS;
      return await new Promise((done, fail) =>
        stubs[attempt % stubs.length][method](request, { deadline }, (error, reply) =>
          error ? fail(error) : done(reply),
        ),
      );
    } catch (error) {
      failure = error;
    }
    const code = failure.metadata?.get('ordo-error-code')[0];
    if (code && code !== 'unavailable' && code !== 'outcome-unknown') {
      throw new Rejected(`${nameOf(failure.code)} (${code}): ${failure.details}`);
    }
    // Only the code "unavailable" guarantees that the request had no effect. An error without a code
    // comes from the gRPC library, and the connection may have failed after the request was sent.
    inDoubt ||= code !== 'unavailable';
    if (inDoubt && !repeatable) break;
    await pause(100);
  }
  throw new (inDoubt ? OutcomeUnknown : Unavailable)(`${nameOf(failure.code)}: ${failure.details}`);
}

async function next(name, count = 1, key = undefined) {
  const { first, last } = await call(sequences, 'Next', { name, count, idempotency_key: key }, key !== undefined);
  return { first: BigInt(first), last: BigInt(last) };
}

/** Requests IDs over a stream. Requests are numbered in a session, so a retry on any member is safe. */
async function nextMany(name, total) {
  const { id } = await call(sessions, 'CreateSession', {}, true);
  const ids = [],
    pending = new Set(); // A Set keeps insertion order, so its first number is the lowest.
  let lastNumber = 0;
  for (let attempt = 0; ids.length < total; attempt++) {
    let retries = [...pending]; // Resend the pending requests of the previous stream.
    const stream = sessions[attempt % sessions.length].Execute({ deadline: Date.now() + 30_000 });
    const send = () => {
      const lowest = pending.values().next().value ?? lastNumber + 1;
      const numbers = [...retries];
      while (lastNumber < total && lastNumber + 1 < lowest + WINDOW) {
        pending.add(++lastNumber);
        numbers.push(lastNumber);
      }
      const items = numbers.map(request_number => ({ request_number, next: { name } }));
      if (items.length > 0) stream.write({ session_id: id, lowest_pending: lowest, items });
    };
    try {
      send();
      for await (const reply of stream) {
        retries = [];
        for (const item of reply.items) {
          if (item.next) {
            pending.delete(Number(item.request_number));
            ids.push(BigInt(item.next.first));
          } else if (item.problem.code === 'unavailable' || item.problem.code === 'outcome-unknown') {
            retries.push(Number(item.request_number));
          } else {
            throw new Rejected(`${item.problem.code}: ${item.problem.detail}`);
          }
        }
        if (retries.length > 0) await pause(100);
        if (ids.length === total) break;
        send();
      }
    } catch (error) {
      if (error instanceof Rejected) throw error;
      await pause(100); // Retry on the next member with the same request numbers.
    } finally {
      stream.on('error', () => {}).cancel();
    }
  }
  await call(sessions, 'DeleteSession', { id }, true).catch(() => {}); // If this fails, the session expires later.
  return ids;
}

async function main() {
  console.log(`one: ${(await next('orders')).first}`);
  const { first, last } = await next('orders', 10);
  console.log(`ten: ${first} to ${last}`);
  console.log(
    `by key: ${(await next('orders', 1, 'order-4711')).first} and again ${(await next('orders', 1, 'order-4711')).first}`,
  );
  const ids = (await nextMany('orders', Number(process.argv[2] ?? 1000))).sort((a, b) => (a < b ? -1 : 1));
  console.log(`over a stream: ${new Set(ids).size} ids, ${ids[0]} to ${ids.at(-1)}`);
  await next('orders', 2, 'order-4711').catch(error => {
    if (!(error instanceof Rejected)) throw error;
    console.log(`rejected: ${error.message}`);
  });
}

main()
  .catch(failure => {
    console.error(`${failure.constructor.name}: ${failure.message}`);
    process.exitCode = 1;
  })
  .finally(() => [...sequences, ...sessions].forEach(stub => stub.close()));
