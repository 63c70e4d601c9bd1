/**
 * Says why a line is not one JSON value, if the cause is the layout of the whole input.
 *
 * @param line the line or its beginning
 */
export function layoutProblem(line: string): string | undefined {
  const text = line.trim();
  const firstEnd = text.indexOf('\r');
  if (firstEnd !== -1 && isJson(text.slice(0, firstEnd))) {
    return "the lines of the input end with CR instead of LF. Add --delimiter '\\r'";
  }
  if (!/^\[\s*(\{|$)/.test(text)) return undefined;
  return "expected one value on each line, found a JSON array. Put each element on its own line, for example with jq -c '.[]'";
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
