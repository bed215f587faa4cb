// Calls the public HTTP API. All URLs are relative, so that the console also works below a path of a reverse proxy.

const readTimeoutMs = 15_000;
const writeTimeoutMs = 30_000;

/** The token is kept until the tab is closed. */
export const getToken = () => sessionStorage.getItem('ordo-token') ?? '';

export function setToken(token) {
  sessionStorage.setItem('ordo-token', token);
  dispatchEvent(new Event('ordo-token'));
}

/** A failed request. The status is 0 if there was no response. The code is absent unless Ordo sent the response. */
export class ApiError extends Error {
  constructor(message, status, code) {
    super(message);
    this.status = status;
    this.code = code;
  }

  get isSignInFailure() {
    return this.status === 401 || this.code === 'too-many-failures';
  }

  get isTemporary() {
    return this.status === 0 || this.status >= 500;
  }

  /** Whether a write may have taken effect despite this error. */
  get isOutcomeUnknown() {
    return this.isTemporary && this.status !== 503;
  }
}

/** Encodes one segment of a path. A browser would resolve "." and "..", so the API accepts a space after them. */
export function segment(name) {
  if (name === '') {
    throw new Error('The name is empty.');
  }
  return encodeURIComponent(['.', '..'].includes(name) ? `${name} ` : name);
}

/** Appends the parameters that have a value. */
export function withQuery(path, query = {}) {
  const entries = Object.entries(query).filter(([, value]) => (value ?? '') !== '');
  return entries.length === 0 ? path : `${path}?${new URLSearchParams(entries)}`;
}

/**
 * Returns a successful response, or throws an ApiError. All 64-bit values arrive as strings, because a JavaScript
 * number is exact only up to 53 bits. Convert them before you add them or compare one with another.
 */
async function request(method, path, { query, headers, body, signal } = {}) {
  const authorization = getToken() ? { Authorization: `Bearer ${getToken()}` } : {};
  const options = { method, body, signal, cache: 'no-store', headers: { ...authorization, ...headers } };
  const url = withQuery(path, { ...query, int64: 'string' });
  const response = await fetch(url, { ...options, redirect: 'manual' }).catch(throwNoResponse);
  if (response.type === 'opaqueredirect') {
    // Ordo never redirects, so this comes from a sign-in proxy. Only a new page can follow it.
    throw new ApiError('Your session with the sign-in proxy has ended. Reload the page.', 403, 'forbidden');
  }
  if (!response.ok) {
    const problem = await response.json().catch(() => ({}));
    const message = problem.detail ?? `The request failed with status ${response.status}.`;
    throw Object.assign(new ApiError(message, response.status, problem.code), { columns: problem.columns });
  }
  return response;
}

export const withTimeout = (signal, ms = readTimeoutMs) => AbortSignal.any([signal, AbortSignal.timeout(ms)]);

export const get = async (path, query, signal) =>
  readJson(await request('GET', path, { query, signal: withTimeout(signal) }));

/** Sends a file in a request that changes nothing. It has no timeout, because the work depends on the file. */
export const upload = async (path, query, file, signal) =>
  readJson(await request('POST', path, { query, body: file, signal }));

/** Reads the pages of the list in `field`, up to `maxCount` items. A page can be empty even if more follow. */
export async function getList(path, field, query, maxCount, signal) {
  const items = [];
  let page;
  do {
    page = await get(path, { ...query, after: page?.nextAfter, limit: Math.min(maxCount + 1, 1000) }, signal);
    items.push(...page[field]);
  } while (page.nextAfter && items.length <= maxCount);
  return { items: items.slice(0, maxCount), isTruncated: items.length > maxCount, lastPage: page };
}

/** Sends a write with an optional JSON body, and returns the JSON of the response. */
export async function send(method, path, json) {
  const content = json && { body: JSON.stringify(json), headers: { 'Content-Type': 'application/json' } };
  try {
    return await readJson(await request(method, path, { ...content, signal: AbortSignal.timeout(writeTimeoutMs) }));
  } catch (error) {
    if (error.isOutcomeUnknown && !error.code) {
      error.message += ' The change may have taken effect. Check before you repeat it.';
    }
    throw error;
  }
}

/** The browser holds a download until it is complete. */
const maxDownloadMebibytes = 512;

/** Saves a response as a file once it is complete. A plain link would not send the token. */
export async function download(path, fileName, { onBytes, ...options }) {
  const response = await request(options.body ? 'POST' : 'GET', path, options);
  let bytes = 0;
  let sizeError;
  const counter = new TransformStream({
    transform(chunk, controller) {
      bytes += chunk.length;
      if (bytes > maxDownloadMebibytes * 2 ** 20) {
        sizeError = new Error(`The console downloads at most ${maxDownloadMebibytes} MiB. Use the ordo CLI instead.`);
        throw sizeError;
      }
      onBytes?.(bytes);
      controller.enqueue(chunk);
    },
  });
  const blob = await new Response(response.body.pipeThrough(counter)).blob().catch(() => {
    if (sizeError) {
      throw sizeError;
    }
    throwNoResponse();
  });
  saveFile(blob, fileName);
}

/** Saves a Blob or an array of bytes as a download. */
export function saveFile(content, fileName) {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([content], { type: 'application/octet-stream' }));
  link.download = fileName;
  link.click();
  URL.revokeObjectURL(link.href);
}

function throwNoResponse() {
  throw new ApiError('The member that serves this page is not responding.', 0);
}

async function readJson(response) {
  const text = await response.text().catch(throwNoResponse);
  return text ? JSON.parse(text) : null;
}
