/** Maximum number of logs, groups and cursors in one transaction. */
export const transactionPartsMax = 4096;
