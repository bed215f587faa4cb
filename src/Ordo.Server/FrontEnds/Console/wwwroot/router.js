// The address of a view is in the URL's fragment, as in #/topics/orders?before=100. A proxy needs no rule for it.
import { withQuery } from './api.js';
import { useEventValue } from './query.js';

/** Returns the address of a view, such as `link(['topics', name], { before: 100 })`. */
export const link = (segments, query) => withQuery(`#/${segments.map(encodeURIComponent).join('/')}`, query);

/** Returns the address of the current view, with some parameters changed. An empty value removes a parameter. */
export function linkWith(changes) {
  const { segments, query } = parse(location.hash);
  return link(segments, { ...query, ...changes });
}

export const useRoute = () => parse(useEventValue('hashchange', () => location.hash));

function parse(hash) {
  const [path, search] = hash.slice(1).split('?');
  return {
    segments: path.split('/').filter(Boolean).map(decode),
    query: Object.fromEntries(new URLSearchParams(search)),
  };
}

function decode(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text; // The user has typed a plain percent sign.
  }
}
