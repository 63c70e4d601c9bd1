import { expect, test } from 'vitest';
import { scenarios } from '../../sim/scenarios/table.js';
import { leaveTimelineOfScenario } from './leave-timeline.js';

test('there are 125 scenarios with unique names', () => {
  expect(new Set(scenarios.map((scenario) => scenario.name)).size).toBe(125);
});

for (const scenario of scenarios) {
  test(`${scenario.source}: ${scenario.name}`, ({ onTestFailed }) => {
    onTestFailed(() => {
      const file = leaveTimelineOfScenario(scenario);
      if (file !== null) console.error(`its timeline: ${file}`);
    });
    scenario.run();
  });
}
