// npm runs this (`prepare`) before it packs the project, which is also how it installs it from git:
// the package needs the compiled code. It runs it after each install in a checkout, too, where
// nothing is to be done: only when it packs does it name the folder.
import { spawnSync } from 'node:child_process';
import path from 'node:path';

const {
  npm_package_resolved: packed = '',
  npm_config_global: isGlobal,
  _PACOTE_NO_PREPARE_: gitSources,
} = process.env;
if (path.isAbsolute(packed)) {
  // On Windows, npm is a batch file, which needs a shell.
  const { status } = spawnSync('npm run build', { stdio: 'inherit', shell: true });
  process.exit(status ?? 1);
}
// Up to version 11 npm then installs a link to its own clone, and deletes the clone.
if (isGlobal === 'true' && gitSources !== undefined) {
  const [source] = gitSources.split('\n').slice(-1);
  process.stderr.write(
    'walrus: this version of npm cannot install packages from git with --global. Pack it first, then install the file:\n' +
      `  npm pack ${source} && npm install --global --prefix ~/.local/walrus ./walrus-*.tgz\n` +
      '  export PATH="$HOME/.local/walrus/bin:$PATH"\n',
  );
  process.exit(1);
}
