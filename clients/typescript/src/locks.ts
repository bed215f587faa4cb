import { isRejection, OrdoRejectedError, OrdoUnavailableError, warn } from './errors.js';
import { pollWaitMs, type Invoker } from './invoker.js';
import type { Lease, Leases } from './leases.js';
import type { Request } from './transport.js';
import type { HeldLock, LockOptions } from './types.js';

interface Grant {
  token?: string;
}

/** Performs one acquisition. Each attempt has its own lease, so deleting that lease undoes it in any state. */
export class LockAcquirer {
  private readonly invoker: Invoker;
  private readonly waitUntil: number;
  private hasJoinedQueue = false;

  constructor(
    private readonly leases: Leases,
    private readonly name: string,
    private readonly options: LockOptions,
  ) {
    this.invoker = leases.invoker;
    this.waitUntil = performance.now() + (options.waitMs ?? Infinity);
  }

  async acquire(): Promise<HeldLock> {
    while (performance.now() < this.waitUntil + this.invoker.settings.timeoutMs) {
      try {
        const held = await this.tryWithNewLease();
        if (held) return held;
        warn(`The lease for the lock '${this.name}' ended before the grant.`, 'Trying a new one.');
      } catch (error) {
        this.options.signal?.throwIfAborted();
        if (!isRejection(error, 'lease-not-found', 'lock-not-held')) this.tolerateOutage(error);
      }
    }
    throw new OrdoUnavailableError(
      `The lock '${this.name}' was not acquired, because its leases expired before the cluster responded. ` +
        "Check the cluster's health, or use a longer ttlMs.",
    );
  }

  private async tryWithNewLease(): Promise<HeldLock | undefined> {
    const lease = await this.leases.create(this.options.ttlMs ?? 10_000, this.options.signal);
    let held: HeldLock | undefined;
    try {
      const { token } = await this.requestGrant(lease);
      this.options.signal?.throwIfAborted();
      // The response may have been delayed for so long that the lease has expired.
      if (token !== undefined && lease.isValid) held = this.createHeldLock(lease, BigInt(token));
      return held;
    } finally {
      if (!held) await this.leases.delete(lease);
    }
  }

  /** The result has no token if the lease ends during the wait. */
  private async requestGrant(lease: Lease): Promise<Grant> {
    const { signal } = this.options;
    const path = `locks/${this.name}`;
    const query = { leaseId: lease.id, enqueue: performance.now() < this.waitUntil ? true : undefined };
    let grant = await this.invoker.call<Grant>({ method: 'POST', path: `${path}/acquire`, query, signal });
    this.hasJoinedQueue = true;
    while (grant.token === undefined && lease.isValid) {
      const waitMs = Math.min(pollWaitMs, this.waitUntil - performance.now());
      if (waitMs <= 0) {
        throw new OrdoRejectedError(`The lock '${this.name}' is still held. Wait longer, or retry.`, 'lock-held');
      }
      const request: Request = { method: 'GET', path: `${path}/grant`, query: { leaseId: lease.id }, waitMs, signal };
      try {
        grant = await this.invoker.send<Grant>(request, performance.now() + waitMs + this.invoker.settings.timeoutMs);
      } catch (error) {
        signal?.throwIfAborted();
        this.tolerateOutage(error);
      }
    }
    return grant;
  }

  /** Only a caller who has reached the queue waits through an outage, so that wrong endpoints are an error. */
  private tolerateOutage(error: unknown): void {
    const mayWait = this.hasJoinedQueue && performance.now() < this.waitUntil;
    if (!mayWait || !(error instanceof OrdoUnavailableError)) throw error;
    warn('Waiting for the cluster.', error);
  }

  private createHeldLock(lease: Lease, token: bigint): HeldLock {
    lease.lockName = this.name;
    let released: Promise<void> | undefined;
    const release = () => (released ??= this.leases.delete(lease));
    return {
      fence: { lockName: this.name, token },
      get isHeld() {
        return lease.isValid;
      },
      lost: lease.ended,
      release,
      [Symbol.asyncDispose]: release,
    };
  }
}
