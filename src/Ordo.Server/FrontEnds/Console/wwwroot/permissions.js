const levels = ['read', 'write', 'admin'];

const isPath = prefix => prefix.startsWith('/');
const isName = prefix => !prefix.includes('/');

/** A name prefix ends with an asterisk, as in the CLI. A path that could pass for several entries is quoted. */
export function formatPrefix(prefix) {
  if (isName(prefix)) {
    return `${prefix}*`;
  }
  return /[\s,;*]/.test(prefix) ? `"${prefix}"` : prefix;
}

export const isAuditName = name => name.startsWith('__audit');

/**
 * A name prefix matches any continuation. Paths and consumers match whole segments, so /app does not match /apple, and
 * orders/billing does not match orders/billing2. A shorter prefix, such as the empty one, does not reach the audit log.
 */
function matches(prefix, name) {
  if (isAuditName(name) && !isAuditName(prefix)) {
    return false;
  }
  return isName(prefix) || prefix.endsWith('/') ? name.startsWith(prefix) : `${name}/`.startsWith(`${prefix}/`);
}

/** What the signed-in user may do. This only decides what the console offers. The cluster checks every request. */
export class Permissions {
  /** `user` comes from /v1/current-user. It is absent in a cluster without users, where everything is allowed. */
  constructor(user) {
    this.userName = user?.name;
    this.grants = user?.permissions ?? { read: [], write: [], admin: [''] };
  }

  get isClusterAdmin() {
    return this.grants.admin.includes('');
  }

  get mayBackUp() {
    return this.isClusterAdmin || Boolean(this.grants.backup);
  }

  /** Explains why a list can lack names. It is false if the user may read them all. */
  get readLimit() {
    const prefixes = this.namePrefixes('read');
    if (prefixes.length === 0) {
      return `The user ${this.userName} has no read permission on any sequence, topic or lock.`;
    }
    const scope = prefixes.map(formatPrefix).join(', ');
    return !prefixes.includes('') && `The user ${this.userName} has the read permission only on ${scope}`;
  }

  has(level, name) {
    return this.isClusterAdmin || this.#prefixes(level).some(prefix => matches(prefix, name));
  }

  /** The prefixes of the sequences, topics and locks on which the user has a permission. */
  namePrefixes(level) {
    return this.#prefixes(level).filter(isName);
  }

  /** The roots of the subtrees on which the user has a permission. */
  paths(level) {
    return this.#prefixes(level)
      .map(prefix => prefix || '/')
      .filter(isPath);
  }

  /** The result is sorted, and none of its prefixes includes another. */
  #prefixes(level) {
    const all = [...new Set(levels.slice(levels.indexOf(level)).flatMap(name => this.grants[name]))].sort();
    return all.filter(prefix => !all.some(other => other !== prefix && matches(other, prefix)));
  }
}
