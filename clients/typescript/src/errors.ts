/** A failed call. The subclass says whether it took effect. */
export abstract class OrdoError extends Error {
  /** Identifies the cause, such as `period-closed`. */
  abstract readonly code: string;
}

/** The request had no effect, and fails again until the cause is fixed. */
export class OrdoRejectedError extends OrdoError {
  override readonly name = 'OrdoRejectedError';

  constructor(
    message: string,
    readonly code: string,
  ) {
    super(message);
  }
}

/** The request had no effect. It is safe to retry. */
export class OrdoUnavailableError extends OrdoError {
  override readonly name = 'OrdoUnavailableError';
  readonly code = 'unavailable';
}

/** The request may have taken effect, or may still. Only a retry with the same idempotency key is safe. */
export class OrdoOutcomeUnknownError extends OrdoError {
  override readonly name = 'OrdoOutcomeUnknownError';
  readonly code = 'outcome-unknown';
}

export function isRejection(error: unknown, ...codes: string[]): boolean {
  return error instanceof OrdoRejectedError && codes.includes(error.code);
}

/** Reports a failure that the client keeps retrying, so that no caller would ever see it. */
export function warn(message: string, cause: unknown): void {
  process.emitWarning(`${message} ${cause instanceof Error ? cause.message : String(cause)}`, 'OrdoWarning');
}
