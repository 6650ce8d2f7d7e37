export const ROOT: string;
export const BUNDLES: string;
export const MANIFEST: string;
export function stampOf(file: string): number;
export function findFresh(): string | null;
export function currentBundle(): string | null;
