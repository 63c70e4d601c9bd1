import type { ApiErrorCode } from '@commitlog/api';
import type { CommitlogErrorCode } from '@commitlog/client';

/** What a user can do about each error of a server or of the SDK. */
export const advice: Readonly<Record<ApiErrorCode | CommitlogErrorCode, string>> = {
  MALFORMED_MESSAGE:
    'Check that the port belongs to a Commitlog server, that the client uses its protocol, and that no proxy changes the data.',
  INVALID_REQUEST: 'Correct the field that `field` names.',
  INVALID_LOG_NAME: 'Use letters, digits, ".", "_" and "-", and "/" between parts: `shops/orders`.',
  INVALID_OFFSET: 'Use an offset from 0 to 2^53−1.',
  INVALID_BATCH:
    'Encode batches with a library of this project, and send each one unchanged. `problem` names the mistake.',
  OFFSET_OUT_OF_RANGE:
    'Read within the offsets that `commitlog log info NAME` shows. Retention has removed earlier records. To wait for later ones, follow the log. If the log went back, read it again from its start.',
  LOG_NOT_FOUND:
    'Use a log that `commitlog log list` shows, or create this one with `commitlog log create NAME`. `default` always exists.',
  RECORD_ABORTED: 'Read from `continue_at`. This offset will never have a record.',
  LOG_EXISTS:
    'Use the log as it is, or change it with `commitlog log change NAME`. `commitlog log describe NAME` shows its settings.',
  DELETION_PENDING:
    'Start the nodes that `commitlog cluster status` reports as down, and try again. If they are gone for good, add `--force`.',
  GROUP_NOT_FOUND: 'Use a group that `commitlog group list` shows. The first member of a group creates it.',
  GROUP_IN_USE: 'Stop the members that `commitlog group describe GROUP` shows, and try again.',
  MEMBER_NOT_FOUND:
    'Use a node that `commitlog cluster members` lists. A new node appears there once it is running and connected.',
  MEMBER_EXISTS: 'No action needed: the node is a member.',
  GOSSIP_KEY_NOT_FOUND:
    'Use a key that `commitlog keyring list` shows. Install a new one with `commitlog keyring install FILE`.',
  OFFSET_MISMATCH:
    'Another client has appended. Read the records from `expected`, decide again, and append at `actual`.',
  LOG_CLOSED: 'Append to another log: a closed log cannot be opened again. Its records can still be read.',
  UNKNOWN_PRODUCER:
    'Open the producer again, and continue with its next sequence. The log forgets a producer after many others have appended.',
  PRODUCER_FENCED:
    'Another process has opened a producer with this name. Run only one of them, or give each its own name.',
  SEQUENCE_GAP:
    'Send the missing batches first, in order. Clients of this project do so automatically. If the error persists, two programs may use the same producer id.',
  SEQUENCE_FORGOTTEN: 'Read the log to see whether it has the batch. Then open the producer again.',
  CHANGE_IN_PROGRESS:
    'Wait until `commitlog cluster status` shows no change in progress, and try again. If it does not end, a quorum of the old or the new voters is missing.',
  GOSSIP_KEY_IN_USE:
    'Rotate keys in this order: install, use, remove. `commitlog keyring list` shows which nodes have and use each key.',
  WRONG_CLUSTER: 'Check `--join` and the data directory: one of them belongs to another cluster.',
  WRONG_NODE:
    'Check the addresses of the nodes. If a node has a new disk or address, wait until the cluster has noticed it.',
  PROTOCOL_MISMATCH: 'Upgrade the older of the two nodes. Do not skip a release.',
  NOT_LEADER: 'Send the request to `leader_address`. Clients of this project do so automatically.',
  NO_LEADER:
    'Wait: an election takes one or two seconds. If there is still no leader, check with `commitlog cluster status` whether a quorum of voters is running and reachable.',
  STOPPING: 'Use another server.',
  NODE_FAILED: "Use another server. The node's log names the disk error: replace the disk, and start the node again.",
  OUTCOME_UNKNOWN: 'Read the log to see whether it has the record. A producer can retry without duplicates.',
  OVERLOADED:
    'Retry after the delay in `RetryInfo`, and send less at once. If this happens often, check the disk of the leader and the connections to its followers.',
  NO_SPACE:
    'Remove other files, or old records: with `commitlog log compact NAME` from a compacted log, and with `commitlog log trim NAME --before OFFSET` from others. `commitlog cluster status` names the full disks. Appends then succeed again.',
  MESSAGE_TOO_LARGE:
    'Send smaller records, or raise the limit with `commitlog cluster record-limit SIZE`. To read larger records, raise the message limit of your gRPC client.',
  CANCELLED: 'If you did not cancel the call, the connection was lost: try again.',
  UNKNOWN: "Read the message and the server's log.",
  INVALID_ARGUMENT: 'Correct the request as the message says.',
  DEADLINE_EXCEEDED:
    'Check the cluster with `commitlog cluster status`. If it is only slow, allow more time with `--deadline`.',
  NOT_FOUND: 'Check the name in the request.',
  ALREADY_EXISTS: 'No action needed if this is the object that you wanted.',
  PERMISSION_DENIED:
    "Add a grant to the policy. `commitlog acl explain SUBJECT ACTION LOG` shows the rule that decides, and `commitlog cert inspect FILE` the client's name.",
  RESOURCE_EXHAUSTED: 'Send less at once, or raise the limit that the message names.',
  FAILED_PRECONDITION: 'Read the message: it names the missing condition.',
  ABORTED: 'Read the current state, and decide again.',
  OUT_OF_RANGE: 'Use a position within the range that the message names.',
  UNIMPLEMENTED: 'Upgrade the server: it does not know the method.',
  INTERNAL: "Report this defect with the entry that `id` identifies in the server's log.",
  UNAVAILABLE:
    'Check the address, whether the server is running, and the certificates: a failed TLS handshake also causes this error.',
  DATA_LOSS: 'Restore a backup. Keep the damaged disks until then.',
  UNAUTHENTICATED:
    "Check the certificate with `commitlog cert inspect FILE`: the cluster's CA must have issued it, for exactly one identity.",
  TOO_LARGE: 'Send fewer or smaller records, or raise the limit that the message names.',
  RECORD_COMPACTED: "Look up the key's newest record, or read on from this offset.",
  COMPACTION_FAILED: 'Remove the cause that the message names, and compact the log again.',
  PRODUCER_FAILED: 'Handle the first error, open another producer, and continue after the last record in the log.',
  PRODUCER_FORGOTTEN:
    "Open another producer. If the error's `outcome` is `unknown`, first look for the record in the log.",
  LIMIT_REACHED: 'Delete logs or groups that are no longer needed, or raise the limit that the message names.',
  CLOSED: 'Await all calls before `close()`, or connect again.',
  DAMAGED:
    'Check that the codec is the one that wrote the value. If it is, check the replicas with `commitlog cluster verify`.',
  UNSUPPORTED: 'Follow the message. `commitlog cluster status` shows whether an upgrade is unfinished.',
  HANDLER_FAILED: 'Correct the handler or callback, and start the consumer again. It continues at its saved cursor.',
};
