/// <reference lib="es2022.error" preserve="true" />
/// <reference lib="esnext.disposable" preserve="true" />
export { OrdoClient } from './client.js';
export { OrdoError, OrdoOutcomeUnknownError, OrdoRejectedError, OrdoUnavailableError } from './errors.js';
export type * from './types.js';
