import { isJson, mediaTypeOf } from '@commitlog/runtime';

/** Whether server-sent events carry the records as text, and not in Base64. */
export function isText(contentType: string): boolean {
  return isJson(contentType) || mediaTypeOf(contentType).startsWith('text/');
}

/** Whether it is a picture, sound or video. After a comma, browsers would read another type. */
export function isMedia(contentType: string): boolean {
  return /^(image|audio|video)\/([^,"\\]|"[^"\\]*")*$/i.test(contentType);
}

/**
 * Whether browsers can display the type without running or rendering it, given `nosniff`. All other
 * types are offered as a download.
 */
export function isPlain(contentType: string): boolean {
  return ['application/json', 'text/plain'].includes(mediaTypeOf(contentType));
}
