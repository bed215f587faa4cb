// Copies of the memory in which the members run, made now and then: whoever goes on from a moment of the past begins at the copy before it, and not at the
// beginning. A world is nothing but that memory. Pages that did not change since the copy before are kept once.

const page = 4096; // Numbers of four bytes.
const atOnce = 128; // Pages, which takes about a millisecond.
const most = 8; // They take some 20 MB each.
const closest = 10e6; // Microseconds of the world between two copies; more, once there are too many.

const isSame = (one, other) => {
  for (let index = 0; index < one.length; index++) {
    if (one[index] !== other[index]) { return false; }
  }
  return true;
};

export class Past {
  #copies = [];
  #between = closest;
  #memory;
  #taken = new Int32Array(0); // The newest copy as a whole. Its pages are sorted out between what else there is to do, so that the picture never waits.

  // `memory` gives the bytes as they are now: they move when there are more.
  constructor(memory) { this.#memory = () => new Int32Array(memory().buffer); }

  isDue(at) { return at >= this.#copies.at(-1).at + this.#between; }

  keep(at) {
    while (this.#sort()) { /* The copy before must be whole. */ }
    if (this.#copies.length === most) {
      this.#copies = this.#copies.filter((_, index) => index % 2 === 0);
      this.#between *= 2;
    }
    const now = this.#memory();
    if (this.#taken.length !== now.length) { this.#taken = new Int32Array(now.length); }
    this.#taken.set(now);
    this.#copies.push({ at, pages: [] });
    this.#sortOn();
  }

  // Makes the memory what it was at the newest copy that is not after an instant, and forgets what came after it.
  restore(at) {
    while (this.#sort()) { /* It may be the newest. */ }
    this.#copies = this.#copies.filter(copy => copy.at <= at);
    const now = this.#memory();
    const { pages } = this.#copies.at(-1);
    pages.forEach((kept, index) => now.set(kept, index * page));
    now.fill(0, pages.length * page);
    this.#taken = new Int32Array(0); // Of what came after it.
  }

  #sortOn() {
    if (this.#sort()) { setTimeout(() => this.#sortOn()); }
  }

  // Takes some more pages over, and says whether there are others.
  #sort() {
    const pages = this.#copies.at(-1)?.pages ?? [];
    const before = this.#copies.at(-2)?.pages ?? [];
    const start = pages.length;
    for (let index = start; index < start + atOnce && index * page < this.#taken.length; index++) {
      const taken = this.#taken.subarray(index * page, (index + 1) * page);
      pages.push(before[index] && isSame(taken, before[index]) ? before[index] : taken.slice());
    }
    return pages.length * page < this.#taken.length;
  }
}
