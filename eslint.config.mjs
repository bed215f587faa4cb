// `eng/lint` runs ESLint on all TypeScript and JavaScript files, tests included.
import { createRequire } from 'node:module';

// `eng/install-test-deps` installs the packages of tests/Ordo.TestSupport/Node into this folder.
const require = createRequire(new URL('artifacts/grpc-js/', import.meta.url));
const javascript = require('@eslint/js');
const { defineConfig, globalIgnores } = require('eslint/config');
const globals = require('globals');
const typescript = require('typescript-eslint');

const browserFiles = ['**/wwwroot/**/*.js', '**/Page/*.js', '**/Pages/*.js'];

// These files are older than the check, and are exempt. Do not add to the list.
const exemptFiles = [
  'clients/typescript/src/arguments.ts',
  'clients/typescript/src/attempts.ts',
  'clients/typescript/src/client.ts',
  'clients/typescript/src/consumer-lock.ts',
  'clients/typescript/src/errors.ts',
  'clients/typescript/src/index.ts',
  'clients/typescript/src/invoker.ts',
  'clients/typescript/src/leases.ts',
  'clients/typescript/src/locks.ts',
  'clients/typescript/src/members.ts',
  'clients/typescript/src/nonce.ts',
  'clients/typescript/src/readers.ts',
  'clients/typescript/src/responses.ts',
  'clients/typescript/src/session.ts',
  'clients/typescript/src/settings.ts',
  'clients/typescript/src/silence.ts',
  'clients/typescript/src/transport.ts',
  'clients/typescript/src/types.ts',
  'clients/typescript/src/waiting.ts',
  'clients/typescript/tests/client.test.ts',
  'clients/typescript/tests/driver.ts',
  'clients/typescript/tests/tracing.cjs',
  'eng/compatibility/typescript-api.cjs',
  'src/Ordo.Server/FrontEnds/Console/wwwroot/api.js',
  'src/Ordo.Server/FrontEnds/Console/wwwroot/app.js',
  'src/Ordo.Server/FrontEnds/Console/wwwroot/components.js',
  'src/Ordo.Server/FrontEnds/Console/wwwroot/dialog.js',
  'src/Ordo.Server/FrontEnds/Console/wwwroot/format.js',
  'src/Ordo.Server/FrontEnds/Console/wwwroot/name-list.js',
  'src/Ordo.Server/FrontEnds/Console/wwwroot/permissions.js',
  'src/Ordo.Server/FrontEnds/Console/wwwroot/query.js',
  'src/Ordo.Server/FrontEnds/Console/wwwroot/router.js',
  'src/Ordo.Server/FrontEnds/Console/wwwroot/vendor/hooks.mjs',
  'src/Ordo.Server/FrontEnds/Console/wwwroot/vendor/htm.mjs',
  'src/Ordo.Server/FrontEnds/Console/wwwroot/vendor/preact.mjs',
  'src/Ordo.Server/FrontEnds/Console/wwwroot/vendor/uPlot.iife.min.js',
  'src/Ordo.Server/FrontEnds/Console/wwwroot/views/charts.js',
  'src/Ordo.Server/FrontEnds/Console/wwwroot/views/consumers.js',
  'src/Ordo.Server/FrontEnds/Console/wwwroot/views/history.js',
  'src/Ordo.Server/FrontEnds/Console/wwwroot/views/locks.js',
  'src/Ordo.Server/FrontEnds/Console/wwwroot/views/members.js',
  'src/Ordo.Server/FrontEnds/Console/wwwroot/views/overview.js',
  'src/Ordo.Server/FrontEnds/Console/wwwroot/views/register-check.js',
  'src/Ordo.Server/FrontEnds/Console/wwwroot/views/register.js',
  'src/Ordo.Server/FrontEnds/Console/wwwroot/views/report.js',
  'src/Ordo.Server/FrontEnds/Console/wwwroot/views/sequences.js',
  'src/Ordo.Server/FrontEnds/Console/wwwroot/views/topics.js',
  'src/Ordo.Server/FrontEnds/Console/wwwroot/views/tree.js',
  'src/Ordo.Server/FrontEnds/Console/wwwroot/views/users.js',
  'systems/Labs/Chord/Web/Pages/ring.js',
  'systems/Olympics/Web/Pages/cacofonix.js',
  'systems/Olympics/Web/Pages/live.js',
  'systems/Olympics/Web/Pages/scoreboard.js',
  'tests/Ordo.Api.Tests/GeneratedClients/Programs/load_services.js',
  'tests/Ordo.EndToEnd.Tests/Identity/issuer.js',
  'tools/Ordo.Lab/wwwroot/diagram.js',
  'tools/Ordo.Lab/wwwroot/lab.js',
  'tools/Ordo.Lab/wwwroot/memory-snapshots.js',
  'tools/Ordo.Lab/wwwroot/recording.js',
  'tools/Ordo.Lab/wwwroot/ring.js',
  'tools/Ordo.Lab/wwwroot/run.js',
  'tools/Ordo.Lab/wwwroot/tours.js',
  'tools/Ordo.Lab/wwwroot/url-fragment.js',
  'tools/Ordo.Lab/wwwroot/worker.js',
  'tools/Ordo.Systems.Simulator/Diagrams/Page/diagram.js',
  'tools/Ordo.Systems.Simulator/Diagrams/Page/viewer.js',
];

export default defineConfig(
  globalIgnores(['artifacts/', '**/dist/', ...exemptFiles]),
  javascript.configs.recommended,
  { files: ['**/*.{ts,mts,cts}'], extends: [typescript.configs.recommended] },
  { files: browserFiles, languageOptions: { globals: globals.browser } },
  { ignores: browserFiles, languageOptions: { globals: globals.node } },
  { rules: { eqeqeq: 'error' } },
);
