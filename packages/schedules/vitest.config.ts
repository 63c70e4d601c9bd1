import { mergeConfig, type ViteUserConfig } from 'vitest/config';
import shared from '../../vitest.shared.js';

/** Two test files replace a module, which an earlier file must not have loaded. */
const config: ViteUserConfig = mergeConfig(shared, { test: { isolate: true } });
export default config;
