// Copies of the memory in which the members run, made now and then: whoever goes on from a moment of the past begins at the copy before it, and not at the
// beginning. A world is nothing but that memory. Pages that did not change since the copy before are kept once.

const pageLength = 4096; // Numbers of four bytes.
const pagesPerBatch = 128; // Pages, which takes about a millisecond.
const maxSnapshots = 8; // They take some 20 MB each.
const minInterval = 10e6; // Microseconds of the world between two copies; more, once there are too many.

const areEqual = (one, other) => {
  for (let index = 0; index < one.length; index++) {
    if (one[index] !== other[index]) { return false; }
  }
  return true;
};

export class MemorySnapshots {
  #snapshots = [];
  #interval = minInterval;
  #getMemory;
  #latestCopy = new Int32Array(0); // The newest copy as a whole. Its pages are sorted out between what else there is to do, so that the picture never waits.

  // `getMemory` gives the bytes as they are now: they move when there are more.
  constructor(getMemory) { this.#getMemory = () => new Int32Array(getMemory().buffer); }

  isDue(at) { return at >= this.#snapshots.at(-1).at + this.#interval; }

  capture(at) {
    while (this.#storeNextPages()) { /* The copy before must be whole. */ }
    if (this.#snapshots.length === maxSnapshots) {
      this.#snapshots = this.#snapshots.filter((_, index) => index % 2 === 0);
      this.#interval *= 2;
    }
    const memory = this.#getMemory();
    if (this.#latestCopy.length !== memory.length) { this.#latestCopy = new Int32Array(memory.length); }
    this.#latestCopy.set(memory);
    this.#snapshots.push({ at, pages: [] });
    this.#storePagesInBackground();
  }

  // Makes the memory what it was at the newest copy that is not after an instant, and forgets what came after it.
  restore(at) {
    while (this.#storeNextPages()) { /* It may be the newest. */ }
    this.#snapshots = this.#snapshots.filter(snapshot => snapshot.at <= at);
    const memory = this.#getMemory();
    const { pages } = this.#snapshots.at(-1);
    pages.forEach((page, index) => memory.set(page, index * pageLength));
    memory.fill(0, pages.length * pageLength);
    this.#latestCopy = new Int32Array(0); // Of what came after it.
  }

  #storePagesInBackground() {
    if (this.#storeNextPages()) { setTimeout(() => this.#storePagesInBackground()); }
  }

  // Takes some more pages over, and says whether there are others.
  #storeNextPages() {
    const pages = this.#snapshots.at(-1)?.pages ?? [];
    const previousPages = this.#snapshots.at(-2)?.pages ?? [];
    const start = pages.length;
    for (let index = start; index < start + pagesPerBatch && index * pageLength < this.#latestCopy.length; index++) {
      const page = this.#latestCopy.subarray(index * pageLength, (index + 1) * pageLength);
      pages.push(previousPages[index] && areEqual(page, previousPages[index]) ? previousPages[index] : page.slice());
    }
    return pages.length * pageLength < this.#latestCopy.length;
  }
}
