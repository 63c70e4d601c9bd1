import { JsonReporter, type TestSuite } from 'vitest/node';

/** Vitest's JSON report, with the errors of `beforeAll` and `afterAll`, which Vitest leaves out. */
export class TestResults extends JsonReporter {
  readonly #errors: Map<string, string> = new Map();

  onTestSuiteResult(suite: TestSuite): void {
    const [error] = suite.errors();
    if (error !== undefined) this.#errors.set(suite.module.moduleId, `${suite.fullName}: ${error.message}`);
  }

  override async writeReport(report: string): Promise<void> {
    const results: { testResults: { name: string; message: string }[] } = JSON.parse(report);
    for (const file of results.testResults) file.message ||= this.#errors.get(file.name) ?? '';
    await super.writeReport(JSON.stringify(results));
  }
}
