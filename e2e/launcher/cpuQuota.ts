/** A CPU quota for one process, as Kubernetes sets for a CPU limit. Needs root on Linux. */
import fs from 'node:fs';
import path from 'node:path';

const ROOT = '/sys/fs/cgroup';
/** The period of Linux's quotas, and of the kubelet's. */
const PERIOD_US = 100_000;

/** Limits a process to a share of one core, until the result is disposed of. */
export function limitCpu(pid: number, percent: number): Disposable {
  const quotaUs = (PERIOD_US * percent) / 100;
  const isVersion2 = fs.existsSync(path.join(ROOT, 'cgroup.controllers'));
  const parent = isVersion2 ? ROOT : path.join(ROOT, 'cpu');
  const group = path.join(parent, `walrus-${pid}`);
  fs.mkdirSync(group);
  if (isVersion2) fs.writeFileSync(path.join(group, 'cpu.max'), `${quotaUs} ${PERIOD_US}`);
  else fs.writeFileSync(path.join(group, 'cpu.cfs_quota_us'), String(quotaUs));
  fs.writeFileSync(path.join(group, 'cgroup.procs'), String(pid));
  return {
    [Symbol.dispose]: () => {
      const isRunning = fs.readFileSync(path.join(group, 'cgroup.procs'), 'utf8') !== '';
      if (isRunning) fs.writeFileSync(path.join(parent, 'cgroup.procs'), String(pid));
      fs.rmdirSync(group);
    },
  };
}
