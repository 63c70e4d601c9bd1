/** Only the command line needs the S3 library. Applications must neither load nor bundle it. */
import { join } from 'node:path';
import { build } from 'esbuild';

/** The name of AWS's signature algorithm, which survives bundling. */
const marker = 'AWS4-HMAC-SHA256';

/**
 * Whether a file leads to the library, also through `import()`.
 *
 * @type {(file: string) => Promise<boolean>}
 */
async function reachesLibrary(file) {
  const { outputFiles } = await build({
    entryPoints: [file],
    bundle: true,
    write: false,
    format: 'esm',
    platform: 'node',
    packages: 'external',
    // Node.js also loads unused code.
    treeShaking: false,
    ignoreAnnotations: true,
    logLevel: 'error',
  });
  return outputFiles.some(({ text }) => text.includes(marker));
}

/** @type {(installed: string) => Promise<string>} */
export async function checkSdkWithoutS3(installed) {
  if (!(await reachesLibrary(join(installed, 'dist/lib/main.js')))) {
    throw new Error(`expected "${marker}" in the command line: choose another marker of the S3 library`);
  }
  for (const file of ['dist/lib/index.js', 'dist/commonjs/index.cjs']) {
    if (await reachesLibrary(join(installed, file))) throw new Error(`${file} loads the S3 library`);
  }
  return installed;
}
