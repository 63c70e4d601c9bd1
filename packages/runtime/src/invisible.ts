/**
 * Finds the characters that control a terminal, reorder text or hide it, for `replaceAll`. A joiner
 * after a letter or symbol outside ASCII is not among them, because emoji and Persian need it.
 */
export const invisibleCharacters: RegExp = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}](?<![^\p{ASCII}\p{C}\p{Z}](?:\u200c|\u200d))/gu;
