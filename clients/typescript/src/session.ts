/** The cluster rejects a number that is this far above the lowest pending one. */
const windowSize = 1024;

/** The session stores these results, so they apply to all attempts of a request. Others apply only to one attempt. */
export const storedRejections = new Set([
  'configuration-mismatch',
  'exhausted',
  'format-mismatch',
  'not-empty',
  'not-found',
  'number-trimmed',
  'number-voided',
  'period-closed',
  'sequence-deleted',
  'sequence-not-found',
  'sequence-suspended',
  'stale-fencing-token',
  'topic-not-found',
]);

/** Numbers the requests of a client session, in which the cluster executes each number at most once. */
export class Session {
  private nextNumber = 1;
  private lowestPending = 1;
  private readonly completed = new Set<number>();

  constructor(readonly id: string) {}

  get isIdle(): boolean {
    return this.lowestPending === this.nextNumber;
  }

  /** Returns the number of a new request, or undefined until the oldest request has completed. */
  beginRequest(): number | undefined {
    return this.nextNumber - this.lowestPending < windowSize ? this.nextNumber++ : undefined;
  }

  completeRequest(number: number): void {
    this.completed.add(number);
    while (this.completed.delete(this.lowestPending)) this.lowestPending++;
  }

  /** Returns the field `session` for one attempt of a request. */
  identify(requestNumber: number, nonce: bigint): object {
    return { sessionId: this.id, requestNumber, lowestPending: this.lowestPending, nonce: String(nonce) };
  }
}
