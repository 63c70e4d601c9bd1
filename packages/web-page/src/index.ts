/**
 * Self-contained HTML pages with a strict content security policy.
 *
 * @packageDocumentation
 */

export { documentOf, policyOf, type Viewer } from './document.js';
