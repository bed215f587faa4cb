// Installs the package from a copy of its folder. It needs no member and no network.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const source = fileURLToPath(new URL('..', import.meta.url));

/** Returns a folder with an empty application, and with the package as a new checkout has it. */
function createFolders(context) {
  const root = fs.mkdtempSync(join(tmpdir(), 'ordo-'));
  context.after(() => fs.rmSync(root, { recursive: true }));
  const client = join(root, 'client');
  const application = join(root, 'application');
  fs.cpSync(source, client, { recursive: true, filter: (path) => !['dist', 'node_modules'].includes(basename(path)) });
  fs.mkdirSync(application);
  fs.writeFileSync(join(application, 'package.json'), '{}');
  const options = ['--offline', '--no-audit', '--ignore-scripts=false', `--cache=${join(root, 'cache')}`];
  const npm = (cwd, ...words) => execFileSync('npm', [...words, ...options], { cwd, encoding: 'utf8', stdio: 'pipe' });
  return { client, application, npm };
}

function addCompiler(client) {
  fs.symlinkSync(join(source, 'node_modules'), join(client, 'node_modules'));
}

function assertInstalled(application) {
  const program = "import { OrdoClient } from 'ordo-client'; console.log(typeof new OrdoClient('127.0.0.1:1').nextId);";
  const output = execFileSync(process.execPath, ['--input-type=module', '--eval', program], { cwd: application });
  assert.equal(output.toString(), 'function\n');
  assert.ok(fs.existsSync(join(application, 'node_modules/ordo-client/dist/index.d.ts')));
}

test('the archive of npm pack has the code', (context) => {
  const { client, application, npm } = createFolders(context);
  addCompiler(client);
  const archive = npm(client, 'pack', '--silent').trim();
  npm(application, 'install', join(client, archive));
  assertInstalled(application);
});

test('the package installs from its folder', (context) => {
  const { client, application, npm } = createFolders(context);
  addCompiler(client);
  npm(application, 'install', '--install-links', client);
  fs.rmSync(client, { recursive: true });
  assertInstalled(application);
});

test('npm pack fails if it cannot get the compiler', (context) => {
  const { client, npm } = createFolders(context);
  assert.throws(() => npm(client, 'pack'), /ENOTCACHED/);
  assert.ok(!fs.readdirSync(client).some((file) => file.endsWith('.tgz')));
});
