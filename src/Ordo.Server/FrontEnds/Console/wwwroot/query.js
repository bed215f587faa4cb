// Keeps the data of a view up to date by polling. A view therefore recovers from any outage without a reload.
import { useEffect, useLayoutEffect, useState } from 'preact/hooks';

/** Reloads all visible data now, for example after a change. */
export const refreshAll = () => dispatchEvent(new Event('ordo-refresh'));

/** Returns the value of `read`, and renders the component again after each event of the given type. */
export function useEventValue(type, read) {
  const [value, setValue] = useState(read);
  useLayoutEffect(() => {
    const update = () => setValue(read());
    addEventListener(type, update);
    return () => removeEventListener(type, update);
  }, []);
  return value;
}

/**
 * Calls `load(signal, previousData)` repeatedly, and returns `{ data, error }`. The data of the last success stays
 * available during a temporary error. When a value in `inputs` changes, the query starts again without data.
 */
export function useQuery(load, inputs, intervalMs = 2000) {
  const key = JSON.stringify(inputs);
  const [result, setResult] = useState({});
  useEffect(() => {
    const controller = new AbortController();
    poll(load, intervalMs, controller.signal, next => setResult({ ...next, key }));
    return () => controller.abort();
  }, [key]);
  return result.key === key ? result : {};
}

async function poll(load, intervalMs, signal, publish) {
  let result = {};
  let wake;
  addEventListener('ordo-refresh', () => wake(), { signal });
  document.addEventListener('visibilitychange', () => wake(), { signal });

  // Repeating a request with an invalid token would count as further failed attempts to sign in.
  while (!signal.aborted && !result.error?.isSignInFailure) {
    const nextRound = new Promise(resolve => (wake = resolve));
    const startedAt = performance.now();
    try {
      result = { data: await load(signal, result.data) };
    } catch (error) {
      result = { data: error.isTemporary ? result.data : undefined, error };
    }
    if (signal.aborted) {
      return;
    }
    publish(result);

    // Repeat an expensive search less often, so that an open tab does not keep the member busy.
    const durationMs = result.error ? 0 : performance.now() - startedAt;
    if (!document.hidden) {
      setTimeout(wake, Math.max(intervalMs, Math.min(10 * durationMs, 5 * intervalMs)));
    }
    await nextRound;
  }
}
