/** Keyboard shortcuts, and their help. */
import { useEffect, useState } from 'react';
import type { ReactNode } from 'react';
import { navigate } from '../lib/location.ts';
import { Dialog } from '../ui/dialog.tsx';
import { PAGES } from './pages.ts';

const HELP = [
  ...PAGES.map(({ title }) => [`g ${title.charAt(0).toLowerCase()}`, `Go to ${title}`] as const),
  ['/', 'Search or filter'],
  ['j k', 'Next or previous row'],
  ['↓', 'From the search to its results'],
  ['Enter', 'Open the row'],
  ['Esc', 'Close a dialog, or leave a field'],
] as const;

function moveRow(step: number): void {
  const links = [...document.querySelectorAll<HTMLElement>('a.row')];
  links[Math.max(0, links.findIndex((link) => link === document.activeElement) + step)]?.focus();
}

function actionInField(field: HTMLElement, key: string): (() => void) | undefined {
  if (key === 'Escape') return () => field.blur();
  return key === 'ArrowDown' && field.matches('[type=search]') ? () => moveRow(1) : undefined;
}

function listen(showHelp: () => void): () => void {
  const actions: Readonly<Record<string, () => void>> = {
    ...Object.fromEntries(
      PAGES.map(({ title }) => title.toLowerCase()).map((path) => [
        `g${path.charAt(0)}`,
        () => navigate(`/${path}`),
      ]),
    ),
    '/': () => document.querySelector<HTMLElement>('[type=search]')?.focus(),
    j: () => moveRow(1),
    k: () => moveRow(-1),
    '?': showHelp,
  };
  let prefix = '';
  const onKey = (event: KeyboardEvent): void => {
    const target = event.target as HTMLElement;
    if (
      event.ctrlKey ||
      event.metaKey ||
      event.altKey ||
      document.querySelector('dialog[open]') !== null
    )
      return;
    const isTyping = target.matches('input, textarea, select');
    const action = isTyping ? actionInField(target, event.key) : actions[prefix + event.key];
    prefix = !isTyping && prefix + event.key === 'g' ? 'g' : '';
    if (action === undefined) return;
    event.preventDefault();
    action();
  };
  addEventListener('keydown', onKey);
  return () => removeEventListener('keydown', onKey);
}

/** Handles the keys while it is rendered. */
export function Shortcuts(): ReactNode {
  const [isOpen, setOpen] = useState(false);
  useEffect(() => listen(() => setOpen(true)), []);
  return (
    <>
      <button className="quiet" onClick={() => setOpen(true)}>
        Shortcuts <kbd>?</kbd>
      </button>
      {isOpen && (
        <Dialog title="Keyboard shortcuts" onClose={() => setOpen(false)}>
          {HELP.map(([keys, what]) => (
            <p key={keys} className="toolbar">
              <span className="grow">{what}</span>
              {keys.split(' ').map((key, at) => (
                <kbd key={at}>{key}</kbd>
              ))}
            </p>
          ))}
        </Dialog>
      )}
    </>
  );
}
