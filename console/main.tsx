/** The console's entry point. */
import { createRoot } from 'react-dom/client';
import { App } from './shell/app.tsx';
import { acceptHandover } from './shell/handover.ts';
import { finishRedirect } from './shell/redirect.ts';

acceptHandover();
await finishRedirect();
createRoot(document.getElementById('root') ?? document.body).render(<App />);
