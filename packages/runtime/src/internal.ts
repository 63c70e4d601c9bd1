/** For the other packages of this repository. Not public. The console loads it in a browser. */
export { paceHandshakes } from './handshakes.js';
export { invisibleCharacters } from './invisible.js';
export { sizeText } from './quantity.js';
export { shellArgument, shellWord } from './shell-word.js';
