/**
 * Creates the CA of a release, the keys for gossip and tokens, and certificates for all nodes and
 * clients, and keeps them in Secrets. At each later run it issues new certificates and a new
 * revocation list.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';

const account = '/var/run/secrets/kubernetes.io/serviceaccount';
const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = process.env;
const { NAMESPACE, RELEASE, NODES, TOKENS, BACKUP } = process.env;
const secrets = `https://${host.includes(':') ? `[${host}]` : host}:${port}/api/v1/namespaces/${NAMESPACE}/secrets`;
const headers = {
  authorization: `Bearer ${readFileSync(`${account}/token`, 'utf8')}`,
  'content-type': 'application/apply-patch+yaml',
};

/** Writes the files of a Secret into the current directory. */
async function load(name) {
  const response = await fetch(`${secrets}/${RELEASE}-${name}`, { headers });
  if (response.status === 404) return false;
  if (!response.ok) throw new Error(`cannot read the Secret ${RELEASE}-${name}: ${await response.text()}`);
  const { data = {} } = await response.json();
  for (const [file, text] of Object.entries(data)) writeFileSync(file, Buffer.from(text, 'base64'), { mode: 0o600 });
  return true;
}

/** Creates or replaces a Secret with these files, by their names in it. */
async function save(name, files) {
  const data = Object.fromEntries(Object.entries(files).map(([key, path]) => [key, readFileSync(path, 'base64')]));
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: `${RELEASE}-${name}` }, data };
  const url = `${secrets}/${RELEASE}-${name}?fieldManager=commitlog&force=true`;
  const response = await fetch(url, { method: 'PATCH', headers, body: JSON.stringify(secret) });
  if (!response.ok) throw new Error(`cannot write the Secret ${RELEASE}-${name}: ${await response.text()}`);
}

const commitlog = (...args) => execFileSync('commitlog', args, { stdio: 'inherit' });

/** Issues a client certificate, and keeps it in a Secret. */
async function saveClient(name, subject) {
  commitlog('cert', 'client', subject, '--out', 'new');
  await save(name, { 'ca.crt': 'ca/ca.crt', 'tls.crt': `new/${subject}.crt`, 'tls.key': `new/${subject}.key` });
}

// A second try after a failure starts with an empty directory.
process.chdir(mkdtempSync('/work/'));
mkdirSync('ca');
process.chdir('ca');
const hasAuthority = await load('ca');
process.chdir('..');
const hasNodes = await load('nodes');
if (hasAuthority) {
  // The CA's record of issued certificates, which is not kept.
  mkdirSync('ca/issued');
  commitlog('cert', 'revoke');
} else {
  commitlog('cert', 'ca');
  await save('ca', { 'ca.crt': 'ca/ca.crt', 'ca.key': 'ca/ca.key', 'ca.crl': 'ca/ca.crl' });
}
if (!hasNodes) commitlog('keyring', 'generate', 'gossip.keyring');
if (TOKENS === 'true' && !existsSync('tokens.keyring')) commitlog('keyring', 'generate', 'tokens.keyring');

mkdirSync('new');
const nodes = JSON.parse(NODES);
const files = { 'ca.crt': 'ca/ca.crt', 'ca.crl': 'ca/ca.crl', 'gossip.keyring': 'gossip.keyring' };
if (existsSync('tokens.keyring')) files['tokens.keyring'] = 'tokens.keyring';
for (const [node, hosts] of Object.entries(nodes)) {
  commitlog('cert', 'node', node, '--host', hosts, '--out', 'new');
  files[`${node}.crt`] = `new/${node}.crt`;
  files[`${node}.key`] = `new/${node}.key`;
}
await saveClient('client', 'root');
if (BACKUP === 'true') await saveClient('backup-client', 'commitlog-backup');
await save('nodes', files);
