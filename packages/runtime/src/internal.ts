/** For the other packages of this repository. Not public. The console loads it in a browser. */
export { shellArgument, shellWord } from './shell-word.js';
