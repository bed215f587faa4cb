import type { Leases } from './leases.js';
import { LockAcquirer } from './locks.js';
import type { HeldLock } from './types.js';

const maxNameLength = 200;

/**
 * Keeps other processes from handling the messages of a consumer, and is acquired again after a loss.
 *
 * Acknowledgments do not use its fence. They cover only finished messages and never move a consumer back, so a late one
 * is harmless. With the fence, a handler that blocks the event loop could get the same message forever.
 */
export class ConsumerLock {
  private readonly acquirer: LockAcquirer;
  private held: HeldLock | undefined;

  constructor(leases: Leases, topic: string, consumer: string, signal: AbortSignal | undefined) {
    // Members know this form, so that a permission on the consumer covers the lock.
    const name = `${topic}:consumer:${consumer}`;
    if (name.length > maxNameLength) {
      throw new RangeError('Invalid consumer. Use at most 190 characters together with the topic, or pass a lock.');
    }
    if (leases.holds(name)) {
      throw new Error(
        `This client already holds the lock '${name}', so the call would wait for itself. If you have acquired the ` +
          'lock, pass it as `lock`. Otherwise, end the other call.',
      );
    }
    this.acquirer = new LockAcquirer(leases, name, { signal });
  }

  get isHeld(): boolean {
    return this.held?.isHeld ?? false;
  }

  async ensureHeld(): Promise<void> {
    if (this.isHeld) return;
    await this.release();
    this.held = await this.acquirer.acquire();
  }

  async release(): Promise<void> {
    await this.held?.release();
  }
}
