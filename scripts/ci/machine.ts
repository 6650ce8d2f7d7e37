/** Checks what a machine can run. */
import { spawnSync } from 'node:child_process';
import type { Requirement } from './suite.ts';

/** Names what this machine lacks for a requirement; null if nothing. */
export function lacking(requirement: Requirement): string | null {
  switch (requirement) {
    case 'kubernetes':
      return lacking('go') ?? lacking('namespaces');
    case 'namespaces':
      return lackingForNamespaces();
    case 'go':
      return spawnSync('go', ['version']).status === 0 ? null : 'Go';
    case 'karapace':
      return (process.env['KARAPACE_PYTHON'] ?? '') === '' ? 'KARAPACE_PYTHON' : null;
  }
}

function lackingForNamespaces(): string | null {
  if (process.platform !== 'linux') return 'Linux';
  if (process.geteuid?.() !== 0) return 'root';
  const namespaces = ['--mount', '--uts', '--ipc', '--net', '--pid', '--fork', 'true'];
  return spawnSync('unshare', namespaces).status === 0 ? null : 'permission to create namespaces';
}
