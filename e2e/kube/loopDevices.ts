/**
 * Disks that get more room while they are in use. Each is a file that the kernel offers as a block
 * device. Its file system has the largest size from the start, and a file in it holds back what the
 * disk does not have yet: to enlarge an ext4 in use takes CAP_SYS_RESOURCE, which containers lack.
 */
import fs from 'node:fs/promises';
import { MIB } from '../../base/units.ts';
import { run, tryRun } from '../../scripts/tools/commands.ts';

export const ROOM_BYTES_MAX = 1200 * MIB;
/** What the file system needs for itself. */
const OWN_BYTES = 64 * MIB;
/** In a mount namespace of its own, so that nothing stays mounted. */
const HOLD_BACK = 'mount "$0" /mnt; fallocate -l "$1" /mnt/.held; truncate -s "$1" /mnt/.held';

/** @returns The device, with a file system. */
export async function makeDevice(file: string, roomBytes: number): Promise<string> {
  await fs.writeFile(file, '');
  await fs.truncate(file, ROOM_BYTES_MAX + OWN_BYTES);
  await run('mkfs.ext4', ['-q', '-F', '-m', '0', file]);
  const device = (await run('losetup', ['--find', '--show', file])).trim();
  await setRoom(device, roomBytes);
  return device;
}

/** @param roomBytes - No less than it has. */
export async function setRoom(device: string, roomBytes: number): Promise<void> {
  const heldBytes = ROOM_BYTES_MAX + 1 - roomBytes;
  const inside = ['sh', '-ec', HOLD_BACK, device, String(heldBytes)];
  await run('unshare', ['--mount', '--propagation=private', ...inside]);
}

export async function removeDevice(device: string): Promise<void> {
  const args = ['--list', '--noheadings', '--output=BACK-FILE', device];
  const file = (await run('losetup', args)).trim();
  await run('losetup', ['--detach', device]);
  await fs.rm(file);
}

/** Gives back all devices whose files are below a folder. */
export async function detachBelow(dir: string): Promise<void> {
  const listed = await tryRun('losetup', ['--list', '--noheadings', '--output=NAME,BACK-FILE']);
  for (const line of listed.split('\n')) {
    const [device = '', file = ''] = line.trim().split(/\s+/);
    if (file.startsWith(`${dir}/`)) await tryRun('losetup', ['--detach', device]);
  }
}
