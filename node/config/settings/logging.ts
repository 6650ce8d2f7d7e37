/** Settings for logging. */
import { OPTIONAL_FILE, choice, text } from '../kinds.ts';

export const LOGGING = {
  logLevel: choice({
    default: 'info',
    values: ['debug', 'info', 'warn', 'error'],
    description: 'The lowest level that is logged.',
  }),
  logFile: text({
    default: '',
    ...OPTIONAL_FILE,
    description: 'The file to append the log to. Empty: standard error.',
  }),
};
