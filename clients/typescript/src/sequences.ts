// Creates, reads and deletes sequences.
import { isRejection } from './errors.js';
import type { Invoker } from './invoker.js';
import { formatDuration } from './transport.js';
import type { CallOptions, DeleteSequenceOptions, NumberPeriod, SequenceInfo, SequenceOptions } from './types.js';

interface SequenceJson {
  name: string;
  start: string;
  step: string;
  lastId: string;
  /** Seconds, such as `30s`. */
  keyRetention?: string;
  format?: string;
  lastNumber?: string;
  register?: { period?: NumberPeriod; yearStart: string; chronological: boolean; maxLength?: number };
  suspended: boolean;
  lastUsedAt?: string;
  alreadyExisted?: boolean;
}

export async function createSequence(invoker: Invoker, name: string, options: SequenceOptions): Promise<SequenceInfo> {
  const { start, step, keyRetentionMs, format, period, yearStart, chronological, periodStartIds, maxLength } = options;
  const body = {
    start: start?.toString(),
    step: step?.toString(),
    keyRetention: keyRetentionMs === undefined ? undefined : formatDuration(keyRetentionMs),
    format,
    period,
    yearStart,
    chronological,
    periodStartIds: periodStartIds && formatIds(periodStartIds),
    maxLength,
  };
  const { fence, signal } = options;
  const path = `sequences/${name}`;
  return toSequenceInfo(await invoker.call({ method: 'PUT', path, body, fence, signal }, 'in-session'));
}

export async function getSequence(
  invoker: Invoker,
  name: string,
  { signal }: CallOptions,
): Promise<SequenceInfo | undefined> {
  try {
    return toSequenceInfo(await invoker.call({ method: 'GET', path: `sequences/${name}`, signal }));
  } catch (error) {
    if (isMissing(error, signal)) return undefined;
    throw error;
  }
}

export async function deleteSequence(invoker: Invoker, name: string, options: DeleteSequenceOptions): Promise<boolean> {
  const { purge, fence, signal } = options;
  try {
    await invoker.call({ method: 'DELETE', path: `sequences/${name}`, query: { purge }, fence, signal }, 'in-session');
    return true;
  } catch (error) {
    if (isMissing(error, signal)) return false;
    throw error;
  }
}

/** The reason of a signal can be the rejection of another call. */
function isMissing(error: unknown, signal: AbortSignal | undefined): boolean {
  return isRejection(error, 'sequence-not-found', 'sequence-deleted') && error !== signal?.reason;
}

function formatIds(ids: Record<string, bigint>): Record<string, string> {
  return Object.fromEntries(Object.entries(ids).map(([period, id]) => [period, String(id)]));
}

function toSequenceInfo(json: SequenceJson): SequenceInfo {
  return {
    name: json.name,
    start: BigInt(json.start),
    step: BigInt(json.step),
    lastId: BigInt(json.lastId),
    keyRetentionMs: json.keyRetention === undefined ? undefined : Math.round(parseFloat(json.keyRetention) * 1000),
    format: json.format,
    lastNumber: json.lastNumber,
    period: json.register && (json.register.period ?? 'never'),
    yearStart: json.register?.yearStart,
    chronological: json.register?.chronological,
    maxLength: json.register?.maxLength,
    suspended: json.suspended,
    lastUsedAt: json.lastUsedAt === undefined ? undefined : new Date(json.lastUsedAt),
    alreadyExisted: json.alreadyExisted,
  };
}
