// Checks arguments against the cluster's limits. It checks types too, because JavaScript callers have no compiler.
import { inspect } from 'node:util';

/** Throws an error that names the argument if its value is invalid. */
export type Check = (argument: string, value: unknown) => void;

const maxMessageBytes = 1_000_000;
const maxHeadersBytes = 8192;
const headerOverheadBytes = 32;

function fail(error: new (message: string) => Error, argument: string, value: unknown, expected: string): never {
  const quoted = inspect(value, { depth: 0, maxStringLength: 40, maxArrayLength: 4, breakLength: Infinity });
  throw new error(`Invalid ${argument} ${quoted}. Use ${expected}.`);
}

function matching(pattern: RegExp, expected: string): Check {
  return (argument, value) => {
    if (typeof value !== 'string') fail(TypeError, argument, value, `a string with ${expected}`);
    if (!pattern.test(value)) fail(RangeError, argument, value, expected);
  };
}

function satisfying(isValid: (value: unknown) => boolean, expected: string): Check {
  return (argument, value) => {
    if (!isValid(value)) fail(TypeError, argument, value, expected);
  };
}

/** An object with these properties, and possibly others. */
function having(checks: Record<string, Check>): Check {
  return (argument, value) => {
    if (typeof value !== 'object' || value === null) fail(TypeError, argument, value, 'an object');
    for (const [property, check] of Object.entries(checks)) {
      check(`${argument}.${property}`, Reflect.get(value, property));
    }
  };
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return Object.prototype.toString.call(value) === '[object Object]';
}

/** Also rejects unknown options, because ignoring a misspelled key or fence would remove its protection. */
export function options<T extends object>(value: T, checks: Record<keyof T, Check>): void {
  if (!isRecord(value as unknown))
    throw new TypeError(`Invalid options. Use an object with ${Object.keys(checks).join(', ')}.`);
  for (const option in value) {
    if (!Object.hasOwn(checks, option)) fail(TypeError, 'option', option, Object.keys(checks).join(', '));
    if (value[option] !== undefined) checks[option](option, value[option]);
  }
}

export function milliseconds(minimum: number, maximum: number): Check {
  return (argument, value) => {
    if (typeof value !== 'number') fail(TypeError, argument, value, 'a number of milliseconds');
    if (!(value >= minimum && value <= maximum))
      fail(RangeError, argument, value, `${minimum} to ${maximum} milliseconds`);
  };
}

export const name = matching(/^[\w.:-]{1,200}$/, "1 to 200 letters, digits, '.', '_', ':' or '-'");
export const key = matching(/^[!-~]{1,200}$/, '1 to 200 visible ASCII characters, without spaces');
export const series = matching(/^[\w.-]{1,40}$/, "1 to 40 letters, digits, '.', '_' or '-'");
export const period = matching(/^[A-Za-z0-9-]{1,20}$/, "the name of a period, such as '2026' or '2026-12'");
export const number = matching(/^[^\p{Cc}\p{Cs}]{1,200}$/u, '1 to 200 characters in one line');
export const reason = matching(/^(?=.*\S)[^\p{Cc}\p{Cs}]{1,500}$/u, '1 to 500 characters in one line');
export const reference = matching(/^(?=.*\S)[^\p{Cc}\p{Cs}]{1,100}$/u, '1 to 100 characters in one line');
export const contentType = matching(/^[ -~]{0,200}$/, 'at most 200 printable ASCII characters');
export const uuid = matching(/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i, 'a UUID with hyphens');
const text = matching(/^(?!.*\p{Cs})/su, 'valid Unicode');
const dateText = matching(/^20(?!00)\d\d-\d\d-\d\d$/, "the form '2026-12-31', from 2001 to 2099");

export const boolean = satisfying((value) => typeof value === 'boolean', 'true or false');
export const signal = satisfying((value) => value instanceof AbortSignal, 'an AbortSignal');
export const handler = satisfying((value) => typeof value === 'function', 'a function that takes a message');
const int64 = satisfying((value) => typeof value === 'bigint' && value > 0n && value < 2n ** 63n, 'a positive bigint');

export const fence = having({ lockName: name, token: int64 });
export const cursor = having({ offset: int64, topicId: int64 });
export const heldLock = having({ fence, lost: signal });

function count(maximum: number): Check {
  return (argument, value) => {
    if (typeof value !== 'number' || !Number.isInteger(value)) fail(TypeError, argument, value, 'a whole number');
    if (value < 1 || value > maximum) fail(RangeError, argument, value, `1 to ${maximum.toLocaleString('en-US')}`);
  };
}

export const idCount = count(100_000);
export const numberCount = count(1000);
export const maxLength = count(200);

function bigint(minimum: bigint, maximum: bigint): Check {
  return (argument, value) => {
    if (typeof value !== 'bigint') fail(TypeError, argument, value, 'a bigint, such as 1n');
    if (value < minimum || value > maximum)
      fail(RangeError, argument, value, `${minimum} to ${maximum.toLocaleString('en-US')}`);
  };
}

export const start = bigint(0n, 2n ** 63n - 1n);
export const step = bigint(1n, 1_000_000_000n);
export const format = matching(/^[^\p{Cc}\p{Cs}]+$/u, "a format in one line, such as 'INV-{yyyy}-{id:00000}'");
export const yearStart = matching(/^\d\d-\d\d$/, "a month and a day, such as '07-01'");
export const numberPeriod = matching(
  /^(never|year|quarter|month|week|day)$/,
  "'never', 'year', 'quarter', 'month', 'week' or 'day'",
);

export const periodStartIds: Check = (argument, value) => {
  if (!isRecord(value)) fail(TypeError, argument, value, 'an object with bigint values');
  for (const [periodName, id] of Object.entries(value)) {
    period(`${argument} name`, periodName);
    start(`${argument} value`, id);
  }
};

// A Date is not accepted. Its day depends on the time zone, which only the application knows.
export const date: Check = (argument, value) => {
  dateText(argument, value);
  if (new Date(String(value)).toJSON()?.slice(0, 10) !== value) fail(RangeError, argument, value, 'a day that exists');
};

export const data: Check = (argument, value) => {
  if (typeof value !== 'string' && !ArrayBuffer.isView(value))
    fail(TypeError, argument, value, 'a string or a Uint8Array');
  const size = typeof value === 'string' ? Buffer.byteLength(value) : value.byteLength;
  if (size > maxMessageBytes) fail(RangeError, `${argument} size`, size, `at most ${maxMessageBytes} bytes`);
  if (typeof value === 'string') text(argument, value);
};

export const headers: Check = (argument, value) => {
  if (!isRecord(value)) fail(TypeError, argument, value, 'an object with string values');
  let size = 0;
  for (const [header, content] of Object.entries(value)) {
    name(`${argument} name`, header);
    text(`${argument} value`, content);
    size += headerOverheadBytes + header.length + Buffer.byteLength(String(content));
  }
  if (size > maxHeadersBytes) {
    const limit = `at most ${maxHeadersBytes} bytes, including ${headerOverheadBytes} for each header`;
    fail(RangeError, `${argument} size`, size, limit);
  }
};
