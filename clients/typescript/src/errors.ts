/** A failed call. The subclass says whether it took effect. */
export abstract class OrdoError extends Error {
  /** Identifies the cause, such as `period-closed`. The message also starts with it. */
  readonly code: string;

  constructor(message: string, code: string, options?: ErrorOptions) {
    // Structured cloning and many job queues keep the message of an error, but neither its class nor its properties.
    super(`${code}: ${message}`, options);
    this.code = code;
  }

  toJSON(): { name: string; code: string; message: string } {
    // The spread adds the fields that only some errors have, such as `number`.
    return { ...this, name: this.name, code: this.code, message: this.message };
  }
}

/** The request had no effect, and fails again until the cause is fixed. */
export class OrdoRejectedError extends OrdoError {
  override readonly name = 'OrdoRejectedError';
  /** With `key-reused`, the first document number of the idempotency key. It is absent if a number of it is void. */
  declare readonly number?: string;
  /** The date of that number, such as `2026-12-31`. For the same document, repeat the request with this date. */
  declare readonly date?: string;
}

/** The request had no effect. It is safe to retry. */
export class OrdoUnavailableError extends OrdoError {
  override readonly name = 'OrdoUnavailableError';

  constructor(message: string, options?: ErrorOptions) {
    super(message, 'unavailable', options);
  }
}

/** The request may have taken effect, or may still. Only a retry with the same idempotency key is safe. */
export class OrdoOutcomeUnknownError extends OrdoError {
  override readonly name = 'OrdoOutcomeUnknownError';

  constructor(message: string, options?: ErrorOptions) {
    super(message, 'outcome-unknown', options);
  }
}

export function isRejection(error: unknown, ...codes: string[]): boolean {
  return error instanceof OrdoRejectedError && codes.includes(error.code);
}

/** Returns an equal error for another caller, which may change its own. Errors of the application are not copied. */
export function copyError(error: unknown): unknown {
  if (!(error instanceof OrdoError)) return error;
  const detail = error.message.slice(`${error.code}: `.length);
  if (error instanceof OrdoRejectedError) return Object.assign(new OrdoRejectedError(detail, error.code), error);
  return error instanceof OrdoUnavailableError ? new OrdoUnavailableError(detail) : new OrdoOutcomeUnknownError(detail);
}

/** Reports a failure that the client keeps retrying, so that no caller would ever see it. */
export function warn(message: string, cause: unknown): void {
  process.emitWarning(`${message} ${cause instanceof Error ? cause.message : String(cause)}`, 'OrdoWarning');
}
