// Polls the ring twice a second, and keeps trying after a connection failure.

const pollIntervalMs = 500;
const timeoutMs = 5000;

const fetchRing = async () => {
  try {
    const response = await fetch('api/ring', { signal: AbortSignal.timeout(timeoutMs) });
    return response.ok ? await response.text() : null;
  } catch {
    return null;
  }
};

// onRing receives each changed snapshot. onState receives whether the latest poll succeeded.
export const watch = (onRing, onState) => {
  let previousJson = null;
  const poll = async () => {
    try {
      const ring = await fetchRing();
      onState(ring !== null);
      if (ring !== null && ring !== previousJson) {
        previousJson = ring;
        onRing(JSON.parse(ring));
      }
    } finally {
      setTimeout(poll, pollIntervalMs);
    }
  };
  poll();
};
