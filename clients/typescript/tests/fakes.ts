// The settings and fake members that the tests share.
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type { TestContext } from 'node:test';
import { OrdoClient } from 'ordo-client';

export const url = process.env.ORDO_URL!;
export const timeoutMs = 120_000;
export const timeouts = { timeoutMs, stallTimeoutMs: timeoutMs };
export const healthyCluster = { id: randomUUID(), members: [], backend: { healthy: true } };

export interface Body {
  session?: { sessionId: string; requestNumber: number; lowestPending: number; nonce: string };
  count?: number;
  idempotencyKey?: string;
  requests?: Body[];
}

export type Listener = (request: IncomingMessage & { body: Body }, response: ServerResponse) => void;

/** Starts an HTTP server, and returns its address. */
export async function listen(context: TestContext, listener: Listener): Promise<string> {
  const server = createServer({ keepAliveTimeout: timeoutMs }, async (request, response) => {
    const body = await text(request).catch(() => '');
    listener(Object.assign(request, { body: JSON.parse(body || '{}') }), response);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.after(() => server.close().closeAllConnections());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Connects to a fake member, which passes all requests for IDs and messages to the listener. */
export async function connectToFake(context: TestContext, listener: Listener): Promise<OrdoClient> {
  let lastId = 0;
  const address = await listen(context, (request, response) => {
    if (/next|messages/.test(request.url!)) listener(request, response);
    else if (request.url!.includes('/cluster')) response.end(JSON.stringify(healthyCluster));
    else response.end(JSON.stringify({ id: String(++lastId) }));
  });
  return new OrdoClient(address, { ...timeouts, token: 'secret' });
}

export function reject(response: ServerResponse, code: string): void {
  response.writeHead(409).end(JSON.stringify({ kind: 'rejected', code, detail: '' }));
}
