// Periodic snapshots of the WebAssembly memory, which holds the whole simulation. To continue from an earlier moment,
// the lab replays from the preceding snapshot instead of from the start. Snapshots share unchanged pages.

const pageLength = 4096; // In 32-bit words.
const pagesPerBatch = 128; // One batch takes about a millisecond.
const maxSnapshots = 8; // Each takes about 20 MB.
const minInterval = 10e6; // In simulated microseconds. The interval doubles whenever maxSnapshots is reached.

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
  // A full copy of the newest snapshot. It is split into pages in the background, so that playback does not stall.
  #latestCopy = new Int32Array(0);

  // `getMemory` returns the current view of the memory, whose buffer is replaced when the memory grows.
  constructor(getMemory) { this.#getMemory = () => new Int32Array(getMemory().buffer); }

  isDue(at) { return at >= this.#snapshots.at(-1).at + this.#interval; }

  capture(at) {
    while (this.#storeNextPages()) { /* Finish the previous snapshot. */ }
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

  // Restores the newest snapshot at or before a time, and discards the later ones.
  restore(at) {
    while (this.#storeNextPages()) { /* Finish the newest snapshot, which may be the one to restore. */ }
    this.#snapshots = this.#snapshots.filter(snapshot => snapshot.at <= at);
    const memory = this.#getMemory();
    const { pages } = this.#snapshots.at(-1);
    pages.forEach((page, index) => memory.set(page, index * pageLength));
    memory.fill(0, pages.length * pageLength);
    this.#latestCopy = new Int32Array(0); // The copy may belong to a discarded snapshot.
  }

  #storePagesInBackground() {
    if (this.#storeNextPages()) { setTimeout(() => this.#storePagesInBackground()); }
  }

  // Stores the next batch of pages, and returns whether any remain.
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
