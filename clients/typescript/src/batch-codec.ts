// Merges the requests of a batch's callers into one, and splits the reply into their shares.
//
// Only requests for one number or one message are merged. Plain IDs become a request with a count, and messages become
// a request with a list. Requests with a key or a date differ from each other, so they form a group.
import type { NumberResponse, RangeResponse } from './responses.js';
import { toAttemptError, type AttemptError, type Request } from './transport.js';
import type { LockFence } from './types.js';

/** One caller's request for IDs, document numbers or offsets. */
export interface Write extends Request {
  body: {
    idempotencyKey?: string;
    mustExist?: boolean;
    count?: number;
    date?: string;
    messages?: { dataBase64: string }[];
  };
}

export type BatchKind = 'ids' | 'group' | 'messages';

/** A caller's own response, or the error that the member has given this caller alone. */
export type Share = RangeResponse | AttemptError;

export const maxCallers: Record<BatchKind, number> = { ids: 1000, group: 64, messages: 64 };

/** The longest JSON of a message that is merged. Beyond it, merging would save little. */
const maxMessageLength = 4096;

/** Returns undefined if the write must be sent on its own. */
export function classify({ body, fence }: Write): BatchKind | undefined {
  const hasKey = body.idempotencyKey !== undefined;
  if (body.messages) return !hasKey && body.messages.every(isSmall) ? 'messages' : undefined;
  if ((body.count ?? 1) !== 1) return undefined;
  if (!hasKey && body.date === undefined) return 'ids';
  return fence ? undefined : 'group';
}

/** Returns a text that is equal for exactly those writes that can be in one batch. */
export function getMergeKey(kind: BatchKind, { path, body, fence }: Write): string {
  return kind === 'group'
    ? `${path} group ${body.idempotencyKey !== undefined} ${body.date !== undefined}`
    : `${path} ${body.mustExist ?? false} ${formatFence(fence)}`;
}

/** Returns the one request that has the effect of all writes, in their order. */
export function merge(kind: BatchKind, writes: Write[]): Request {
  const { method, path, body, fence } = writes[0]!;
  if (writes.length === 1) return { method, path, body, fence };
  switch (kind) {
    case 'ids':
      return { method, path, body: { ...body, count: writes.length }, fence };
    case 'messages':
      return { method, path, body: { ...body, messages: writes.flatMap((write) => write.body.messages) }, fence };
    case 'group':
      return { method, path: `${path}-group`, body: { requests: writes.map((write) => write.body) } };
  }
}

/** Returns one share for each write, or undefined if the reply does not have exactly the expected size. */
export function split(kind: BatchKind, writes: Write[], reply: object): Share[] | undefined {
  if (writes.length === 1) return [reply as RangeResponse];
  return kind === 'group' ? splitGroup(writes, reply) : splitRange(reply, writes.length);
}

function splitGroup(writes: Write[], { results }: { results?: unknown }): Share[] | undefined {
  if (!Array.isArray(results) || results.length !== writes.length) return undefined;
  const shares = writes.map((write, index) => readResult(write, results[index] ?? {}));
  return shares.every((share) => share !== undefined) ? shares : undefined;
}

function readResult(write: Write, { next, problem }: { next?: NumberResponse; problem?: object }): Share | undefined {
  if (problem) return toAttemptError(problem);
  if (!next || !isInteger(next.first) || next.first !== next.last) return undefined;
  return write.body.date === undefined || next.numbers?.length === 1 ? next : undefined;
}

function splitRange({ first, last, step = '1' }: Partial<RangeResponse>, count: number): Share[] | undefined {
  if (!isInteger(first) || !isInteger(last) || !isInteger(step)) return undefined;
  const start = BigInt(first);
  const distance = BigInt(step);
  if (distance < 1n || BigInt(last) !== start + BigInt(count - 1) * distance) return undefined;
  return Array.from({ length: count }, (_, index) => {
    const id = String(start + BigInt(index) * distance);
    return { first: id, last: id, step };
  });
}

/** The first check keeps a large message from being serialized twice. */
function isSmall(message: { dataBase64: string }): boolean {
  return message.dataBase64.length <= maxMessageLength && JSON.stringify(message).length <= maxMessageLength;
}

function isInteger(value: unknown): value is string {
  return typeof value === 'string' && /^\d+$/.test(value);
}

function formatFence(fence: LockFence | undefined): string {
  return fence ? `${fence.lockName} ${fence.token}` : '';
}
