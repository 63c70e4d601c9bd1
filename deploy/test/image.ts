import { execFile } from 'node:child_process';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { repository, runIsolated } from './isolated.js';
import { blockOf } from './operations.js';
import { toolPath } from './tools.js';

const run = promisify(execFile);

const bytesMax = 250e6;

/** ELF's number of each architecture (`e_machine`), and Node.js' name for it. */
const architectures = { amd64: { elf: 62, node: 'x64' }, arm64: { elf: 183, node: 'arm64' } } as const;

/** An image, as `buildah inspect` describes it. */
export interface Image {
  /** The directory with its files, which can be changed without changing the image. */
  readonly root: string;
  readonly config: {
    readonly User: string;
    readonly Env: readonly string[];
    readonly Entrypoint: readonly string[];
    readonly WorkingDir: string;
    readonly Volumes: Readonly<Record<string, object>>;
    readonly Healthcheck?: { readonly Test: readonly string[] };
  };
}

/** Builds the image for both architectures, and runs the one for this machine. */
export async function checkImage(): Promise<{ readonly megabytes: number; readonly platforms: readonly string[] }> {
  const sizes: number[] = [];
  for (const [architecture, { elf, node }] of Object.entries(architectures)) {
    await withImage(architecture, async (image, bytes) => {
      const crc32 = `opt/commitlog/node_modules/@node-rs/crc32-linux-${node}-gnu/crc32.linux-${node}-gnu.node`;
      for (const path of ['usr/local/bin/node', crc32]) {
        const machine = await elfMachineOf(join(image.root, path));
        if (machine !== elf) throw new Error(`${path} in the image for ${architecture} is for the machine ${machine}`);
      }
      if (bytes > bytesMax) throw new Error(`the image for ${architecture} has ${bytes} bytes, expected ${bytesMax}`);
      const variables = { IMAGE: JSON.stringify(image), COMMANDS: blockOf('## Container image', 'sh') };
      if (node === process.arch) await runIsolated('image-run.ts', variables);
      sizes.push(bytes);
    });
  }
  return { megabytes: Math.round(Math.max(...sizes) / 1e6), platforms: Object.keys(architectures) };
}

/** Builds the image, and mounts its files while `use` runs. */
export async function withImage(
  architecture: string,
  use: (image: Image, bytes: number) => Promise<void>,
): Promise<void> {
  const buildah = await toolPath('buildah');
  await toolPath('mmdebstrap');
  const ask = async (...args: readonly string[]): Promise<string> => (await run(buildah, args)).stdout.trim();
  const options = { cwd: repository, env: { ...process.env, NODE: process.execPath }, maxBuffer: 2 ** 26 };
  const { stdout } = await run('sh', ['-eu', 'deploy/test/build-image.sh', architecture], options);
  const name = stdout.trim();
  const { Docker, Manifest } = JSON.parse(await ask('inspect', '--type', 'image', name));
  const layers = JSON.parse(Manifest).layers as { readonly size: number }[];
  const container = await ask('from', '--pull-never', name);
  try {
    const root = await ask('mount', container);
    await use(
      { root, config: Docker.config },
      layers.reduce((sum, { size }) => sum + size, 0),
    );
  } finally {
    await ask('rm', container);
  }
}

async function elfMachineOf(path: string): Promise<number> {
  const file = await open(path);
  try {
    const { buffer } = await file.read(Buffer.alloc(20), 0, 20, 0);
    return buffer.readUInt16LE(18);
  } finally {
    await file.close();
  }
}
