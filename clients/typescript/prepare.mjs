// Compiles the package. npm runs this before it packs the folder, or installs it from a path or from git.
import { execSync } from 'node:child_process';
import { existsSync, rmSync } from 'node:fs';

const hasCompiler = ['typescript', '@types/node'].every((name) => existsSync(`node_modules/${name}`));
if (!hasCompiler) {
  // npm passes its own options on to this script, so those that would install elsewhere or nothing are reset.
  const options = '--include=dev --ignore-scripts --no-audit --no-fund --prefix=. --global=false --dry-run=false';
  // The standard output of `npm pack` must contain only the name of the archive.
  execSync(`npm ci ${options}`, { stdio: ['ignore', process.stderr, process.stderr] });
}

rmSync('dist', { recursive: true, force: true });
execSync('node node_modules/typescript/bin/tsc', { stdio: ['ignore', process.stderr, process.stderr] });
