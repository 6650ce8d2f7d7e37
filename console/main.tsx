/** The console's entry point. */
import { createRoot } from 'react-dom/client';
import { App } from './shell/app.tsx';

createRoot(document.getElementById('root') ?? document.body).render(<App />);
