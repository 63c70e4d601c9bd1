/** Why an agent cannot run, for programs. The message explains it to people, with what to do. */
export type AgentErrorCode =
  /** `IDENTITY` cannot be read, or is missing although there is a log. */
  | 'identity-damaged'
  /** The directory belongs to another node or another cluster. */
  | 'not-this-node'
  /** The directory is new, and the settings name neither a cluster to join nor `bootstrap`. */
  | 'no-cluster'
  /** There is a cluster already, so no second one is created. */
  | 'bootstrap-refused'
  /** Nodes of the cluster may still run with a protocol number that this release does not know. */
  | 'older-cluster'
  /** The node's data is an older copy, or conflicts with that of the cluster. */
  | 'quarantined'
  /** A setting contradicts what was found. */
  | 'settings'
  /** The agent was stopped during its start. */
  | 'stopped';

export class AgentError extends Error {
  override readonly name = 'AgentError';
  readonly code: AgentErrorCode;

  constructor(code: AgentErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}
