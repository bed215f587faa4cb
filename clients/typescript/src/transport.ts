import http from 'node:http';
import https from 'node:https';
import type { SecureContext } from 'node:tls';
import type { Attempts } from './attempts.js';
import { minSilenceMs, silenceCheckIntervalMs } from './silence.js';
import type { LockFence } from './types.js';
import { setTimeoutAfterIo } from './waiting.js';

export interface Request {
  method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  /** The part of the path after `/v1/`. */
  path: string;
  query?: Query;
  body?: object;
  fence?: LockFence;
  session?: object;
  /** How long the member may wait for an event before it responds. */
  waitMs?: number;
  /** By default, the timeout restarts with each part of the response, so that a large page survives a slow network. */
  hasFixedTimeout?: boolean;
  signal?: AbortSignal;
  beforeAttempt?: () => void;
  /** Records the attempts, for a sender that needs to know the outcome before the request ends. */
  attempts?: Attempts;
  /** Returns the content of an attempt, right before it is sent. */
  seal?: () => Request;
}

/** Parameters whose value is undefined are omitted. */
export type Query = Record<string, string | number | bigint | boolean | undefined>;
/** Node.js also accepts an array, but tracing libraries lose the headers in that form. */
export type Headers = Record<string, string>;

/** A failed attempt. Its `kind` and `code` are those of the HTTP API, also if no member has responded. */
export class AttemptError extends Error {
  readonly code: string;
  readonly isFromMember: boolean;

  constructor(
    readonly kind: string,
    detail: string,
    code?: string,
    readonly storedDocument?: { number: string; date: string },
    readonly isMissingRoute = false,
  ) {
    super(detail);
    this.code = code ?? kind;
    this.isFromMember = code !== undefined;
  }
}

/**
 * Makes one attempt at a request, and classifies its failure.
 *
 * It uses `node:http`, because `fetch` accepts no certificates, and does not tell whether it has sent a request.
 */
export class Transport {
  readonly #agent: http.Agent;

  constructor(secureContext: SecureContext | undefined) {
    this.#agent = secureContext
      ? new https.Agent({ keepAlive: true, secureContext })
      : new http.Agent({ keepAlive: true });
  }

  /** Returns the body of a successful response, or throws `AttemptError`. `shouldLeave` can end a silent attempt. */
  send<T>(
    address: string,
    request: Request,
    headers: Headers,
    timeoutMs: number,
    shouldLeave?: () => boolean,
  ): Promise<T> {
    const usesTls = this.#agent instanceof https.Agent;
    const portSeparator = address.lastIndexOf(':');
    const host = address.startsWith('[') ? address.slice(1, portSeparator - 1) : address.slice(0, portSeparator);
    const body = formatBody(request);
    const outgoing = (usesTls ? https : http).request({
      agent: this.#agent,
      host,
      port: address.slice(portSeparator + 1),
      method: request.method,
      path: formatPath(request),
      headers: { ...describeBody(body), ...headers },
      signal: request.signal,
    });

    return new Promise((resolve, reject) => {
      let isConnected = outgoing.reusedSocket;
      if (!isConnected) {
        outgoing.once('socket', (socket) =>
          socket.once(usesTls ? 'secureConnect' : 'connect', () => (isConnected = true)),
        );
      }

      const abandon = () => outgoing.destroy(new Error('The member did not respond in time'));
      const timer = setTimeoutAfterIo(abandon, timeoutMs + (request.waitMs ?? 0));
      const checkSilence = () => {
        if (shouldLeave?.())
          outgoing.destroy(new Error('The member is silent, and the cluster has gone on without it'));
        else silenceTimer = setTimeout(checkSilence, silenceCheckIntervalMs);
      };
      let silenceTimer = shouldLeave && setTimeout(checkSilence, minSilenceMs + (request.waitMs ?? 0));
      const fail = (error: Error) => {
        clearTimeout(timer);
        clearTimeout(silenceTimer);
        // A NAT or a suspended machine loses all idle connections at once, and trying each would take a timeout.
        if (outgoing.reusedSocket && !request.signal?.aborted) this.#closeIdleConnections();
        reject(new AttemptError(isConnected ? 'outcome-unknown' : 'unavailable', describe(error)));
      };

      outgoing.on('error', fail);
      outgoing.on('response', (response) => {
        const chunks: Buffer[] = [];
        response.on('error', fail);
        response.on('data', (chunk: Buffer) => {
          chunks.push(chunk);
          if (!request.hasFixedTimeout) timer.refresh();
        });
        response.on('end', () => {
          clearTimeout(timer);
          clearTimeout(silenceTimer);
          const result = parse(response.statusCode ?? 0, Buffer.concat(chunks).toString());
          if (result instanceof AttemptError) reject(result);
          else resolve(result as T);
        });
      });
      outgoing.end(body);
    });
  }

  /** Closes the idle connections now, and the others when their requests end. */
  close(): void {
    this.#agent.maxFreeSockets = 0;
    this.#closeIdleConnections();
  }

  #closeIdleConnections(): void {
    for (const socket of Object.values(this.#agent.freeSockets).flat()) socket?.destroy();
  }
}

export function formatDuration(milliseconds: number): string {
  return `${Math.ceil(milliseconds)}ms`;
}

/** The fence and the session are in the body, so that a lost header cannot remove their guarantees. */
function formatBody({ body, fence, session }: Request): string {
  if (!body && !fence && !session) return '';
  return JSON.stringify({ session, fence: fence && { lockName: fence.lockName, token: String(fence.token) }, ...body });
}

/** Node.js does not set the length for DELETE, and the member would then ignore the body. */
function describeBody(body: string): Headers {
  return body ? { 'Content-Type': 'application/json', 'Content-Length': String(Buffer.byteLength(body)) } : {};
}

function formatPath({ path, query, waitMs }: Request): string {
  // A server would remove the segments '.' and '..', so the API expects a space after these names.
  const segments = path.split('/').map((part) => (part === '.' || part === '..' ? `${part}%20` : part));
  let text = `/v1/${segments.join('/')}?int64=string`;
  for (const [name, value] of Object.entries(query ?? {})) {
    if (value !== undefined) text += `&${name}=${encodeURIComponent(String(value))}`;
  }
  return waitMs ? `${text}&wait=${formatDuration(waitMs)}` : text;
}

function parse(status: number, text: string): object | AttemptError {
  const body = status === 204 ? {} : parseObject(text);
  if (body && status < 300) return body;
  const failure = body && toAttemptError(body, status);
  if (failure) return failure;
  // A proxy can report an error after it has forwarded the request.
  return new AttemptError(
    'outcome-unknown',
    `Unexpected response ${status}: ${JSON.stringify(text.trim().slice(0, 100))}`,
  );
}

/** Returns undefined if the body is not a problem of the HTTP API. */
export function toAttemptError(body: object, status?: number): AttemptError | undefined {
  if (!('kind' in body && 'detail' in body && 'code' in body)) return undefined;
  const hasDocument = 'number' in body && 'date' in body;
  const storedDocument = hasDocument ? { number: String(body.number), date: String(body.date) } : undefined;
  const isMissingRoute = status === 404 && body.code === 'invalid';
  return new AttemptError(String(body.kind), String(body.detail), String(body.code), storedDocument, isMissingRoute);
}

function parseObject(text: string): object | null {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' ? value : null;
  } catch {
    return null;
  }
}

function describe(error: NodeJS.ErrnoException): string {
  const description = `${error.message.trim() || error.code}.`;
  return description.includes('certificate') ? `${description} Check the host name and caCertificate.` : description;
}
