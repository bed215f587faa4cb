// No error quotes the connection string or a path. After a mistake, they can contain the token or a private key.
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { createSecureContext, type SecureContext } from 'node:tls';
import * as check from './arguments.js';
import type { ClientOptions } from './types.js';

const endpointPattern = /^(?:https?:\/\/)?([\w.-]+|\[[0-9a-f:.]+\]):(\d{1,5})\/?$/i;
// Other names do not count, because they can resolve to another machine at any time.
const loopbackPattern = /^(localhost|127(\.\d+){3}|\[::1\]):/;
const tokenPattern = /^[ -~]+$/;
const syntaxAdvice = "Use 'HOST:PORT,HOST:PORT' or 'Endpoints=https://HOST:PORT,https://HOST:PORT;Token=TOKEN'.";

/** Parses the connection string, and decides whether the client uses TLS and who may receive its token. */
export class Settings {
  readonly addresses: string[];
  readonly clusterId: string | undefined;
  readonly timeoutMs: number;
  readonly stallTimeoutMs: number;
  /** It is undefined without TLS. */
  readonly secureContext: SecureContext | undefined;
  /** Such a function can return another user's token for each caller. */
  readonly hasTokenFunction: boolean;
  readonly #token: ClientOptions['token'];
  readonly #allowInsecureToken: boolean;

  constructor(connectionString: string, options: ClientOptions) {
    const checkedOnUse = () => {};
    check.options(options, {
      token: checkedOnUse,
      tokenFile: checkedOnUse,
      caCertificate: checkedOnUse,
      certificate: checkedOnUse,
      certificateKey: checkedOnUse,
      allowInsecureToken: check.boolean,
      clusterId: check.uuid,
      timeoutMs: check.milliseconds(10, 600_000),
      stallTimeoutMs: check.milliseconds(100, 600_000),
    });
    this.clusterId = options.clusterId;
    this.timeoutMs = options.timeoutMs ?? 10_000;
    this.stallTimeoutMs = options.stallTimeoutMs ?? 2000;
    this.#allowInsecureToken = options.allowInsecureToken ?? false;

    const { endpoints, token } = parseConnectionString(connectionString);
    if (token !== undefined && options.token !== undefined) {
      throw new RangeError('Invalid token, because connectionString has one too. Remove one of them.');
    }
    this.#token = token ?? options.token;
    this.hasTokenFunction = typeof options.token === 'function';
    if (options.tokenFile !== undefined) {
      if (this.#token !== undefined) {
        throw new RangeError('Invalid tokenFile, because a token is set too. Remove one of them.');
      }
      this.#token = followTokenFile(options.tokenFile);
    }
    if (typeof this.#token !== 'function') this.getToken();

    const hasCertificate = (options.caCertificate ?? options.certificate ?? options.certificateKey) !== undefined;
    if (hasCertificate || endpoints.some((endpoint) => /^https:\/\//i.test(endpoint))) {
      this.secureContext = loadCertificates(options);
    }
    this.addresses = endpoints.map((endpoint, index) => this.#checkEndpoint(endpoint, index + 1));
  }

  getToken(): string | undefined {
    if (this.#token === undefined) return undefined;
    const token = typeof this.#token === 'function' ? this.#token() : this.#token;
    if (typeof token !== 'string' || !tokenPattern.test(token.trim())) {
      throw new TypeError(
        'Invalid token. Use one line of ASCII characters, or a synchronous function that returns one.',
      );
    }
    return token.trim();
  }

  /** Returns whether the client may connect to a configured or discovered address. */
  allows(address: string): boolean {
    const isProtected = this.secureContext !== undefined || loopbackPattern.test(address);
    return isProtected || this.#token === undefined || this.#allowInsecureToken;
  }

  #checkEndpoint(endpoint: string, position: number): string {
    const address = parseAddress(endpoint);
    if (address === undefined) {
      throw new RangeError(`Invalid connectionString. Endpoint ${position} is malformed. ${syntaxAdvice}`);
    }
    if (!this.allows(address)) {
      throw new RangeError(
        'Invalid connectionString. The token would be sent without TLS to an address other than loopback. ' +
          'Put https:// before the address, or set allowInsecureToken.',
      );
    }
    return address;
  }
}

/** Returns `host:port`, or undefined if the endpoint is malformed. */
export function parseAddress(endpoint: string): string | undefined {
  const [, host, port] = endpointPattern.exec(endpoint) ?? [];
  const url = `http://${host}:${port}`;
  return Number(port) > 0 && URL.canParse(url) ? `${new URL(url).hostname}:${Number(port)}` : undefined;
}

function parseConnectionString(text: unknown): { endpoints: string[]; token?: string } {
  if (typeof text !== 'string') throw new TypeError(`Invalid connectionString of type ${typeof text}. ${syntaxAdvice}`);
  const values = new Map<string, string>();
  for (const [index, part] of split(text, ';').entries()) {
    const separator = part.indexOf('=');
    const name = separator < 0 ? 'endpoints' : part.slice(0, separator).trim().toLowerCase();
    if (!['endpoints', 'token'].includes(name) || values.has(name)) {
      throw new RangeError(`Invalid connectionString. Setting ${index + 1} is unknown or repeated. ${syntaxAdvice}`);
    }
    values.set(name, part.slice(separator + 1).trim());
  }

  const endpoints = split(values.get('endpoints') ?? '', ',');
  if (endpoints.length === 0) throw new RangeError(`Invalid connectionString. It has no endpoints. ${syntaxAdvice}`);
  return { endpoints, token: values.get('token') || undefined };
}

function split(text: string, separator: string): string[] {
  return text
    .split(separator)
    .map((part) => part.trim())
    .filter((part) => part !== '');
}

/** Returns a function that provides the current token of the file. */
function followTokenFile(path: unknown): () => string {
  if (typeof path !== 'string') throw new TypeError(`Invalid tokenFile of type ${typeof path}. Use a path.`);
  // Symbolic links stay unresolved, because Kubernetes replaces a token by changing one.
  const absolutePath = resolve(path);
  let token = readTokenFile(absolutePath);
  return () => {
    try {
      token = readTokenFile(absolutePath);
    } catch {
      // The file can be missing or empty while it is being replaced.
    }
    return token;
  };
}

function readTokenFile(path: string): string {
  let token: string;
  try {
    token = readFileSync(path, 'utf8').trim();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new RangeError(`Invalid tokenFile (${code}). Use the path of a readable file.`);
  }
  if (!tokenPattern.test(token))
    throw new RangeError('Invalid tokenFile. Use a file with one line of ASCII characters.');
  return token;
}

function loadCertificates({ caCertificate, certificate, certificateKey }: ClientOptions): SecureContext {
  if (certificate === undefined && certificateKey !== undefined) {
    throw new RangeError('Invalid certificateKey, because certificate is missing. Set both.');
  }
  const read = (path?: string) => (path === undefined ? undefined : readFileSync(path, 'utf8'));
  const ca = load('caCertificate', () => {
    const pem = read(caCertificate);
    // A secure context would silently ignore a file without certificates.
    if (pem !== undefined) new X509Certificate(pem);
    return pem;
  });
  return load('certificate or certificateKey', () =>
    createSecureContext({ ca, cert: read(certificate), key: read(certificateKey ?? certificate) }),
  );
}

function load<T>(option: string, loader: () => T): T {
  try {
    return loader();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new RangeError(`Invalid ${option} (${code}). Use the path of an unencrypted PEM file.`);
  }
}
