/** The theme follows the system until the user chooses one. */
import type { ReactNode } from 'react';

const KEY = 'walrus.theme';
const { style } = document.documentElement;
style.colorScheme = localStorage.getItem(KEY) ?? '';

function toggle(): void {
  const isDark =
    style.colorScheme === ''
      ? matchMedia('(prefers-color-scheme: dark)').matches
      : style.colorScheme === 'dark';
  style.colorScheme = isDark ? 'light' : 'dark';
  localStorage.setItem(KEY, style.colorScheme);
}

/** Switches between light and dark. */
export function ThemeButton(): ReactNode {
  return (
    <button className="quiet" onClick={toggle}>
      Switch theme
    </button>
  );
}
