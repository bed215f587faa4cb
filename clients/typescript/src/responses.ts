// The JSON of the HTTP API, and its conversion. All 64-bit integers arrive as strings, so that none is rounded.
import type { RegisterEntry, TopicMessage } from './types.js';

export interface ClusterResponse {
  id?: string;
  responder?: number;
  leader?: number | null;
  term?: string;
  members?: { id?: number; role?: string; term?: string; address?: string; learner?: boolean }[];
  backend?: { healthy: boolean; detail?: string };
}

export interface RangeResponse {
  first: string;
  last: string;
  step?: string;
  replayed?: boolean;
}

export interface NumberResponse extends RangeResponse {
  numbers: string[];
  date: string;
}

export interface EntryPage {
  entries: EntryJson[];
  nextAfter?: string;
}

export interface MessagePage {
  messages: MessageJson[];
  nextOffset: string;
  topicId: string;
}

export interface ConsumerPage {
  messages: (MessageJson & { ackId: string })[];
  ackId?: string;
}

interface EntryJson extends Omit<RegisterEntry, 'id' | 'lastId' | 'createdAt' | 'voidedAt'> {
  id: string;
  lastId?: string;
  createdAt: string;
  voidedAt?: string;
}

interface MessageJson {
  offset: string;
  topicId: string;
  publishedAt: string;
  contentType?: string;
  data?: string;
  dataBase64?: string;
  headers?: Record<string, string>;
}

export function toRegisterEntry(entry: EntryJson): RegisterEntry {
  return {
    ...entry,
    id: BigInt(entry.id),
    lastId: entry.lastId === undefined ? undefined : BigInt(entry.lastId),
    createdAt: new Date(entry.createdAt),
    voidedAt: entry.voidedAt === undefined ? undefined : new Date(entry.voidedAt),
  };
}

export function toMessage(message: MessageJson): TopicMessage {
  const offset = BigInt(message.offset);
  const data = message.dataBase64 ? Buffer.from(message.dataBase64, 'base64') : Buffer.from(message.data ?? '');
  return {
    offset,
    data,
    get text() {
      return data.toString();
    },
    contentType: message.contentType ?? '',
    headers: message.headers ?? {},
    publishedAt: new Date(message.publishedAt),
    nextCursor: { offset: offset + 1n, topicId: BigInt(message.topicId) },
  };
}
