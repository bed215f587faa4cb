import { randomFillSync } from 'node:crypto';
import { closeSync, existsSync, openSync, readSync } from 'node:fs';

const randomDevice = '/dev/urandom';
const hasRandomDevice = process.platform !== 'win32' && existsSync(randomDevice);

/**
 * Returns a random integer below 2^63, with which the cluster tells a retry from the request of a copied process.
 *
 * Each call asks the operating system, because a snapshot would copy a buffer, and also the state of `node:crypto`.
 */
export function createNonce(): bigint {
  const bytes = Buffer.alloc(8);
  if (hasRandomDevice) {
    const file = openSync(randomDevice, 'r');
    try {
      readSync(file, bytes);
    } finally {
      closeSync(file);
    }
  } else {
    randomFillSync(bytes);
  }
  return bytes.readBigUInt64BE() >> 1n;
}
