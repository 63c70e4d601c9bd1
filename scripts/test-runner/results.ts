import { readFile, writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { JsonReporter, type TestModule } from 'vitest/node';

/** Vitest's JSON report, with the errors of `beforeAll` and `afterAll`, which Vitest leaves out. */
export class TestResults extends JsonReporter {
  override async onTestRunEnd(modules: readonly TestModule[]): Promise<void> {
    await super.onTestRunEnd(modules);
    const { root, outputFile } = this.ctx.config;
    const path = resolve(root, this.options.outputFile ?? (outputFile as string));
    const results: { testResults: { name: string; message: string }[] } = JSON.parse(await readFile(path, 'utf8'));
    const errors = new Map(modules.map((module) => [module.moduleId, suiteErrorIn(module)]));
    for (const file of results.testResults) file.message ||= errors.get(file.name) ?? '';
    await writeFile(path, JSON.stringify(results));
  }
}

function suiteErrorIn(module: TestModule): string | undefined {
  for (const suite of module.children.allSuites()) {
    const [error] = suite.errors();
    if (error !== undefined) return `${suite.fullName}: ${error.message}`;
  }
  return undefined;
}
