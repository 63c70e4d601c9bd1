/**
 * Runs the built command in the folder where the user typed `npm run`. The shells of Windows and
 * POSIX have no common syntax for that.
 */
const { INIT_CWD: folder = '.' } = process.env;
process.chdir(folder);
await import(new URL('../../dist/lib/main.js', import.meta.url).href);
