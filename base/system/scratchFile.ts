/** Disk space whose content ends with the process. Any call may reject with a WalrusError. */
export interface ScratchFile {
  write(parts: readonly Uint8Array[], position: number): Promise<void>;
  /** Fills all of `into`. */
  read(into: Uint8Array, position: number): Promise<void>;
  /** Gives all space back. No other call is in progress meanwhile. */
  clear(): Promise<void>;
}
