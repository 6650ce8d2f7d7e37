/** On Windows, `npm` and the commands of packages are batch files, which only cmd.exe can run. */
import path from 'node:path';

const DEFAULT_EXTENSIONS = '.COM;.EXE;.BAT;.CMD';

/**
 * Returns the line for a shell if the program is a batch file, and otherwise null.
 * @throws If an argument has a line break, at which cmd.exe would end the command.
 */
export function batchCommandLine(
  [program = '', ...args]: readonly string[],
  env: NodeJS.ProcessEnv,
  exists: (file: string) => boolean,
): string | null {
  const folders = /[\\/]/.test(program) ? [''] : ['', ...(env['PATH'] ?? '').split(';')];
  const extensions = (env['PATHEXT'] ?? DEFAULT_EXTENSIONS).split(';').filter(Boolean);
  if (path.win32.extname(program) !== '') extensions.unshift('');
  const file = folders
    .flatMap((folder) =>
      extensions.map((extension) => path.win32.join(folder, program + extension)),
    )
    .find((each) => exists(each));
  if (file === undefined || !/\.(bat|cmd)$/i.test(file)) return null;
  return [file, ...args].map(quote).join(' ');
}

/**
 * A doubled quote keeps cmd.exe inside the quotes, also when the batch file passes its arguments
 * on. It expands %NAME% even there, unless an empty substring of %cd% follows the first sign.
 */
function quote(word: string): string {
  if (/[\r\n]/.test(word))
    throw new Error('A batch file cannot take an argument with a line break');
  if (/^[\w./:@-]+$/.test(word)) return word;
  const escaped = word.replace(/(\\*)("|$)/g, '$1$1$2$2');
  return `"${escaped.replaceAll('%', '%%cd:~,%')}"`;
}
